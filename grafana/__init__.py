"""The generator of the Grafana dashboards (``make generate``). docs/dashboards.md describes them."""

import warnings

# The SDK warns on import that the dashboard schema before version 2 is deprecated. Grafana 9.4 needs it.
with warnings.catch_warnings():
    warnings.simplefilter("ignore", DeprecationWarning)
    import grafana_foundation_sdk.builders.dashboard
    import grafana_foundation_sdk.models.dashboardv2beta1  # noqa: F401
