"""The Secret that protects the sidecars of one cluster, and the PodMonitor that scrapes them with it."""

from typing import Final

from raft_exporter.cli.host_setup.contents import new_secret
from raft_exporter.cli.host_setup.files import PASSWORD
from raft_exporter.cli.host_setup.own_ca import Authority
from raft_exporter.cli.host_setup.port_tls import USER, new_web_text
from raft_exporter.cli.host_setup.sidecar_config import yaml_text
from raft_exporter.cli.kubernetes import BlockDumper, resource_head
from raft_exporter.cli.pod_setup.container import PORT_NAME
from raft_exporter.cli.pod_setup.release import POD_LABEL, ChartPlan
from raft_exporter.config.secret_dir import (
    CA_FILE,
    CERT_FILE,
    CONFIG_FILE,
    KEY_FILE,
    SECRET,
    SERVER_NAME,
    WEB_FILE,
    WEB_TOKEN,
)

SIDECAR_FILES: Final = CONFIG_FILE, WEB_FILE, WEB_TOKEN, SECRET, CA_FILE, CERT_FILE, KEY_FILE
"""The keys of the Secret that a sidecar reads. The password itself is only for Prometheus and people."""
_USER_FILE: Final = "web.user"


def secret_text(plan: ChartPlan, config: str = "") -> str:
    """Return a Secret with new random contents, and the sidecar's ``config``.

    The CA signs this one certificate. Its key is not kept, so no pod can impersonate anything else.
    """
    password = new_secret()
    files = {
        CONFIG_FILE: config or f"cluster:\n  name: {yaml_text(plan.cluster)}\n",
        _USER_FILE: USER,
        PASSWORD: password,  # the Prometheus operator would send a line break as a part of it
        WEB_FILE: new_web_text(password, CERT_FILE, KEY_FILE),
        WEB_TOKEN: new_secret(),
        SECRET: new_secret(),
        **Authority.create([SERVER_NAME]).issued([SERVER_NAME]),
    }
    return resource_head("v1", "Secret", plan.secret, plan.namespace, {}) + BlockDumper.text_of(
        {"stringData": files}
    )


def pod_monitor_text(plan: ChartPlan, labels: dict[str, str], cluster_label: str) -> str:
    """Return the PodMonitor. It is in the pods' namespace, because it can read Secrets only in its own."""

    def key(name: str) -> dict[str, str]:
        return {"name": plan.secret, "key": name}

    endpoint = {
        "port": PORT_NAME,
        "scheme": "https",
        "interval": "15s",
        "scrapeTimeout": "4s",
        "params": {"series": ["small"]},
        "tlsConfig": {"ca": {"secret": key(CA_FILE)}, "serverName": SERVER_NAME},
        "basicAuth": {"username": key(_USER_FILE), "password": key(PASSWORD)},
        "relabelings": [{"targetLabel": cluster_label, "replacement": plan.cluster}],
    }
    spec = {"selector": {"matchLabels": {POD_LABEL: plan.cluster}}, "podMetricsEndpoints": [endpoint]}
    head = resource_head("monitoring.coreos.com/v1", "PodMonitor", plan.secret, plan.namespace, labels)
    return head + BlockDumper.text_of({"spec": spec})
