"""JSON schemas of other projects."""

import json
import os
import subprocess
from pathlib import Path
from typing import Any, Final

from lab.programs import find

_COMPOSE: Final = "github.com/compose-spec/compose-go/v2@v2.16.2"
_COMPOSE_SUM: Final = "h1:pTp1DqQwJzFd85GzlWsSszKA1ABrV/ySqsClujIcWA8="
_OPERATOR: Final = Path(__file__).parent / "operator_types" / "schemas.json"


def compose_schema() -> dict[str, Any]:
    """Return the JSON schema of the Compose specification; OSError if the download fails.

    It is part of the Go module for compose files (half a megabyte, Apache License 2.0), which is only
    downloaded.
    """
    command = [find("go"), "mod", "download", "-json", _COMPOSE]
    # The checksum above makes other checks of the module unnecessary.
    environment = os.environ | {"GONOSUMDB": "*", "GOFLAGS": ""}
    result = subprocess.run(
        command, cwd="/", env=environment, capture_output=True, text=True, check=False, timeout=120
    )
    if result.returncode:
        raise OSError(f"{' '.join(command)}: {result.stderr or result.stdout}")
    module = json.loads(result.stdout)
    assert module["Sum"] == _COMPOSE_SUM
    return dict(json.loads((Path(module["Dir"]) / "schema" / "compose-spec.json").read_text()))


def operator_schema(kind: str) -> dict[str, Any]:
    """Return the JSON schema of a resource of the Prometheus operator, created by operator_types/main.go.

    It rejects unknown fields, which the API server would silently drop.
    """
    return {"$ref": f"#/definitions/{kind}", **json.loads(_OPERATOR.read_text())}
