"""The HTML page that starts the front end of Grafana 12.2, for a viewer with one Prometheus data source."""

import json
from pathlib import Path
from typing import Final

from generators.pictures.grafana_queries import Json
from lab.guide import GUIDE

_FEATURES: Final = (
    "dashboardScene",
    "dashboardSceneForViewers",
    "dashboardSceneSolo",
    "tableNextGen",
    "transformationsRedesign",
)
"""Grafana 12.2 has these by default."""
_VIEWER: Final = {
    "isSignedIn": True,
    "id": 1,
    "uid": "u",
    "login": "viewer",
    "name": "viewer",
    "theme": "dark",
    "lightTheme": False,
    "orgCount": 1,
    "orgId": 1,
    "orgRole": "Viewer",
    "timezone": "browser",
    "weekStart": "",
    "locale": "en-US",
    "language": "en-US",
    "regionalFormat": "en-US",
    "analytics": {},
    "gravatarUrl": "public/img/user_profile.png",
    "permissions": dict.fromkeys(("dashboards:read", "annotations:read", "datasources:query"), True),
}


def index_page(public: Path) -> str:
    """Return the page. ``public`` is Grafana's folder of that name."""
    entries = json.loads((public / "build/assets-manifest.json").read_text())["entrypoints"]
    app, themes = (
        entries["app"]["assets"],
        {name: entries[name]["assets"]["css"][0] for name in ("dark", "light")},
    )
    navigation = [
        {"id": "home", "text": "Home", "url": "/"},
        {"id": "dashboards/browse", "text": "Dashboards", "url": "/dashboards"},
    ]
    boot = {"user": _VIEWER, "settings": _settings(public), "navTree": navigation, "assets": themes}
    styles = "".join(f'<link rel="stylesheet" href="{each}">' for each in [*app["css"], themes["dark"]])
    scripts = "".join(f'<script src="{each}" defer></script>' for each in app["js"])
    return (
        f'<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><base href="/">{styles}</head>'
        '<body class="theme-dark app-grafana"><div id="reactRoot"></div>'
        f"<script>window.grafanaBootData={json.dumps(boot)};"
        "window.__grafana_boot_data_promise=Promise.resolve();window.__grafana_load_failed=()=>0</script>"
        f"{scripts}</body></html>"
    )


def _settings(public: Path) -> Json:
    panels = [
        _plugin(public, "panel", each.parent.name) for each in public.glob("app/plugins/panel/*/plugin.json")
    ]
    return {
        "datasources": _data_sources(public),
        "defaultDatasource": "Prometheus",
        "panels": {each["id"]: each for each in panels},
        "apps": {},
        "appUrl": "/",
        "appSubUrl": "",
        "featureToggles": dict.fromkeys(_FEATURES, True),
        "minRefreshInterval": "5s",
        "buildInfo": {"version": "12.2.0", "env": "production", "edition": "Open Source"},
        "licenseInfo": {"enabledFeatures": {}},
        "liveEnabled": False,
        "publicDashboardsEnabled": False,
        "auth": {},
        "unifiedAlerting": {},
        "analytics": {"enabled": False},
        "newsFeedEnabled": False,
        "namespace": "default",
        "grafanaJavascriptAgent": {"enabled": False},
    }


def _data_sources(public: Path) -> Json:
    sources: Json = {
        "Prometheus": {
            "id": 1,
            "uid": "p",
            "name": "Prometheus",
            "type": "prometheus",
            "meta": _plugin(public, "datasource", "prometheus"),
            "url": "/api/datasources/proxy/uid/p",
            "access": "proxy",
            "isDefault": True,
            "jsonData": {"httpMethod": "POST", "timeInterval": f"{GUIDE.scrape_interval}s"},
        }
    }
    for built_in in ("Grafana", "Mixed", "Dashboard"):
        name = f"-- {built_in} --"
        sources[name] = {
            "id": -1,
            "uid": "grafana" if built_in == "Grafana" else name,
            "name": name,
            "type": "datasource",
            "meta": _plugin(public, "datasource", built_in.lower()),
            "jsonData": {},
        }
    return sources


def _plugin(public: Path, kind: str, name: str) -> Json:
    folder = f"app/plugins/{kind}/{name}"
    meta: Json = json.loads((public / folder / "plugin.json").read_text())
    info = meta.get("info", {})
    logos = {size: f"public/{folder}/{path}" for size, path in info.get("logos", {}).items()}
    return meta | {
        "module": f"core:plugin/{name}",
        "baseUrl": f"public/{folder}",
        "signature": "internal",
        "angular": {"detected": False},
        "loadingStrategy": "script",
        "sort": 1,
        "info": info | {"logos": logos, "version": ""},
    }
