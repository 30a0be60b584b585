"""A second Prometheus. It scrapes the servers instead of the sidecars, and evaluates the other rules."""

import yaml
from msgspec.structs import asdict

from lab.guide import GUIDE
from lab.monitoring import Monitoring
from lab.programs import ENDS_WITH_PARENT, find
from lab.servers.agent import MANAGEMENT_TOKEN
from lab.waiting import require
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.monitoring import Watch
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import DemoError
from tests.exam.other_rules.rule_sets import LABEL, rule_file
from tests.exam.other_rules.score import Page

CONSUL_EXPORTER = "consul_exporter"
"""The published rules for Consul read the metrics of this program."""
_INTERVALS = {"scrape_interval": f"{GUIDE.scrape_interval}s", "evaluation_interval": "5s"}
"""The same as for the sidecars and our pages."""
_JOBS = {
    # openbao-observability selects this job name.
    "vault": {"job_name": "openbao", "metrics_path": "/v1/sys/metrics"},
    "consul": {
        "job_name": "consul",
        "metrics_path": "/v1/agent/metrics",
        "authorization": {"credentials": MANAGEMENT_TOKEN},
    },
}
_HEALTHY = {
    "vault": ("vault_core_active", "vault_core_unsealed"),
    "consul": ("consul_server_isLeader",),
}
"""These are 1 in a healthy cluster."""


class ServerMetrics(Monitoring):
    """Prometheus, and optionally one consul_exporter for each server. No fault affects their host."""

    def __init__(self, cluster, sets, *, with_consul_exporter):
        self._system, home = cluster.kind.system, cluster.home / "server-metrics"
        home.mkdir()
        super().__init__(home, Watch({}), lambda command: [*ENDS_WITH_PARENT, *command])
        jobs, self._exporters = [_job_of_servers(cluster)], []
        if with_consul_exporter:
            addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.servers))]
            self._exporters = [
                _consul_exporter(*each) for each in zip(cluster.servers, addresses, strict=True)
            ]
            jobs.append({"job_name": CONSUL_EXPORTER, "static_configs": [{"targets": addresses}]})
        (home / "rules.yml").write_text(rule_file(sets))
        config = {"global": _INTERVALS, "rule_files": ["rules.yml"], "scrape_configs": jobs}
        (home / "prometheus.yml").write_text(yaml.safe_dump(config))

    @property
    def processes(self):
        return [self.prometheus, *self._exporters]

    def until_healthy(self):
        """Wait until the metrics show a healthy cluster, so that no rule is silent for lack of its metric."""
        require("the second Prometheus answers", self.ready)
        autopilot = [f"{self._system}_autopilot_{name}" for name in ("healthy", "failure_tolerance")]
        exported = ["min(consul_up)"] if self._exporters else []
        for metric in ("min(up)", *autopilot, *_HEALTHY[self._system], *exported):
            require(f"{metric} is 1", lambda metric=metric: self.query(f"{metric} == 1"))
        require("the simple rules are silent", lambda: not self.query(f'ALERTS{{{LABEL}=~"simple.*"}}'))

    def pages(self, span):
        """Return the critical alerts that became pending, and then fired, in this span."""
        return self._new(span, "critical")

    def tickets(self, span):
        """Return the same for the warnings."""
        return self._new(span, "warning")

    def standing(self, span):
        """Return the names of the critical alerts that the healthy cluster before this span has caused."""
        firing = self._firing(span, "critical", pending_since=f"< {span.began:.0f}")
        return sorted(labels["alertname"] for labels, _ in firing)

    def _new(self, span, severity):
        if failing := self.failing_rules():
            raise DemoError(f"expected that Prometheus evaluates all rules: {failing[0]}")
        return [
            Page(labels[LABEL], labels["alertname"], round(times[0] - span.began))
            for labels, times in self._firing(span, severity, pending_since=f">= {span.began:.0f}")
        ]

    def _firing(self, span, severity, pending_since):
        alerts = f'ALERTS{{alertstate="firing", severity="{severity}"}}'
        selected = f"{alerts} and ignoring (alertstate) ALERTS_FOR_STATE {pending_since}"
        return self.query_range(f"group by ({LABEL}, alertname) ({selected})", span.began, span.ended, 1)


def _job_of_servers(cluster):
    return _JOBS[cluster.kind.system] | {
        # Published rules group by this label, and Vault sets it only on some series.
        "relabel_configs": [{"target_label": "cluster", "replacement": "exam"}],
        "scheme": "https",
        "params": {"format": ["prometheus"]},
        "tls_config": asdict(cluster.certificates.client),
        "static_configs": [{"targets": [each.url.removeprefix("https://") for each in cluster.servers]}],
    }


def _consul_exporter(server, address):
    files = [
        f"--consul.{key.replace('_', '-')}={path}" for key, path in asdict(server.certificates.client).items()
    ]
    command = [
        find(CONSUL_EXPORTER),
        f"--web.listen-address={address}",
        f"--consul.server={server.url}",
        *files,
    ]
    log = server.home / f"{server.name}.{CONSUL_EXPORTER}.log"
    process = Process(CONSUL_EXPORTER, [*ENDS_WITH_PARENT, *command], log)
    process.env["CONSUL_HTTP_TOKEN"] = MANAGEMENT_TOKEN
    return process
