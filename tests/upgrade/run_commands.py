"""Run commands of any version in one process: ``run_commands.py PACKAGE``.

Each line of the input is the JSON list of the arguments. Each line of the output has the exit code and the
standard output. This file imports nothing of the present version.
"""

import importlib
import json
import sys

from click.testing import CliRunner

if __name__ == "__main__":
    sys.path.insert(0, sys.argv[1])
    main = importlib.import_module("raft_exporter.cli").main
    for line in sys.stdin:
        result = CliRunner().invoke(main, json.loads(line))
        sys.stdout.write(f"{json.dumps([result.exit_code, result.stdout])}\n")
        sys.stdout.flush()
