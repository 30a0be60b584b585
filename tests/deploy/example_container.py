"""The sidecar's container in the example for Kubernetes."""

from pathlib import Path

import yaml

EXAMPLE = Path(__file__).parents[2] / "deploy/kubernetes/example/statefulset.yaml"
_, CONTAINER = yaml.safe_load(EXAMPLE.read_text())["spec"]["template"]["spec"]["containers"]
