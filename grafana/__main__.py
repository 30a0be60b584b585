"""``python -m grafana``: write the dashboards to ``grafana/dashboards``."""

from pathlib import Path
from typing import Final

from grafana import cluster, exporter, fleet, node
from grafana.release_9_4 import document

DASHBOARDS: Final = Path(__file__).parent / "dashboards"


def documents() -> dict[str, str]:
    """Return the JSON of each dashboard by file name."""
    return {
        "raft-fleet.json": document(fleet.build()),
        "raft-cluster.json": document(cluster.build()),
        "raft-node.json": document(node.build()),
        "raft-exporter.json": document(exporter.build()),
    }


def main() -> None:
    """Write all dashboards."""
    DASHBOARDS.mkdir(exist_ok=True)
    for name, text in documents().items():
        (DASHBOARDS / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
