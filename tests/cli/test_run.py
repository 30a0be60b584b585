"""The command ``run`` with files and settings of users."""

import json
import os
import signal
import socket
import subprocess
import sys
from contextlib import contextmanager

import pytest
import requests


@contextmanager
def running(path, *flags, **variables):
    """Run a sidecar with a configuration file. Yield its process and its log."""
    command = [sys.executable, "-m", "raft_exporter", "run", "--config", str(path), "--log-format", "json"]
    local = {"RAFT_EXPORTER_RUN_LISTEN": "127.0.0.1:0", "RAFT_EXPORTER_RUN_OBSERVER": f"unix:{path.parent}/s"}
    environment = os.environ | local | variables
    with subprocess.Popen([*command, *flags], stderr=subprocess.PIPE, text=True, env=environment) as process:
        try:
            yield process, map(json.loads, process.stderr)
        finally:
            process.kill()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_the_sidecar_serves_until_a_signal(tmp_path, number):
    path = tmp_path / "c.yml"
    path.write_text(f"node: {{id: n1}}\nweb: {{socket: {tmp_path}/commands}}\n")
    with running(path) as (process, log):
        first, second = next(log), next(log)
        assert (first["msg"], first["address"]) == ("waiting for the observer", f"unix:{tmp_path}/s")
        assert second["msg"] == "serving"
        assert requests.get(f"{second['urls']}/-/ready", timeout=5).status_code == 503
        process.send_signal(number)
        assert [line["msg"] for line in log] == ["started", "stopping"]
        assert process.wait(10) == 0


def test_a_port_in_use_is_a_one_line_error(tmp_path):
    (tmp_path / "c.yml").write_text("log: {level: error}")
    with socket.create_server(("127.0.0.1", 0)) as taken:
        where = f"127.0.0.1:{taken.getsockname()[1]}"
        with running(tmp_path / "c.yml", "--listen", where) as (process, _):
            error = f"raft-exporter: web.listen: can't listen on {where}: Address already in use\n"
            assert (process.stderr.read(), process.wait(10)) == (error, 1)


def test_an_empty_file_does_not_replace_the_running_configuration(tmp_path):
    path = tmp_path / "c.yml"
    text = f"web: {{socket: {tmp_path}/commands}}\npolicy: {{rise_span: 2}}\n"
    path.write_text(text)
    with running(path) as (process, log):
        assert next(line for line in log if line["msg"] == "serving")
        for content, result in (
            ("", "reload failed, keeping previous configuration"),
            ("# nothing", "reload failed, keeping previous configuration"),
            (text, "configuration reloaded"),
        ):
            path.write_text(content)
            process.send_signal(signal.SIGHUP)
            line = next(line for line in log if "reload" in line["msg"])
            assert line["msg"] == result
            assert line.get("error", f"{path}: expected keys as before").startswith(f"{path}: expected keys")


def test_a_variable_without_effect_is_logged_at_the_start(tmp_path):
    path = tmp_path / "c.yml"
    path.write_text(f"web: {{socket: {tmp_path}/commands}}\n")
    with running(path, RAFT_EXPORTER_NODE="http://127.0.0.1:8500") as (_, log):
        line = next(log)
    assert (line["level"], line["msg"]) == ("warning", "setting without effect")
    assert line["setting"] == "RAFT_EXPORTER_NODE has no effect: did you mean RAFT_EXPORTER_RUN_NODE?"
