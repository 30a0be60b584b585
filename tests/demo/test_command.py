import pytest
import yaml
from click.testing import CliRunner

from raft_exporter.cli import demo as command
from raft_exporter.cli import main
from raft_exporter.demo.monitoring import DemoMonitoring, Watch, prometheus_config


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        (["--for", "soon"], "expected a duration"),
        (["--system", "etcd"], "'etcd' is not one of 'raftnode', 'openbao'"),
        (["--fault", "flood"], "'flood' is not one of 'kill', 'freeze', 'stall-store', 'cut'"),
        (["--fault", "kill", "--check"], "expected either --check or --fault"),
        (["--fault", "kill", "--for", "10s"], "expected more than 10s with --fault"),
        (["--heal-after", "60s"], "expected --heal-after with --fault"),
    ],
)
def test_wrong_usage_is_an_error_before_anything_starts(flags, expected):
    result = CliRunner().invoke(main, ["demo", *flags])
    assert result.exit_code == 2
    assert expected in " ".join(result.output.split())


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ([], (None, None, False, None, None)),
        (["--for", "1m30s"], (None, 90.0, False, None, None)),
        (["--check"], (None, None, True, None, None)),
        (["--system", "openbao"], ("openbao", None, False, None, None)),
        (["--fault", "kill", "--for", "15s"], (None, 15.0, False, "kill", None)),
        (["--fault", "kill", "--heal-after", "60s"], (None, None, False, "kill", 60.0)),
    ],
)
def test_the_options_configure_the_demo(flags, expected, monkeypatch):
    calls = []

    def run_demo(system, duration, **others):
        calls.append((system, duration, *(others[name] for name in ("check", "fault", "heal_after"))))

    monkeypatch.setattr(command, "run_demo", run_demo)
    assert CliRunner().invoke(main, ["demo", *flags]).exit_code == 0
    assert calls == [expected]


def test_the_log_store_of_openbao_can_not_be_stalled():
    result = CliRunner().invoke(main, ["demo", "--system", "openbao", "--fault", "stall-store"])
    assert result.exit_code == 2
    assert result.output == "--fault stall-store: not supported with OpenBao\n"


def test_prometheus_is_configured_for_alertmanager_if_it_is_installed():
    watch = Watch({"": ["127.0.0.1:1"]})
    assert "alerting" not in prometheus_config(watch, None)
    alerting = yaml.safe_load(prometheus_config(watch, "127.0.0.1:9"))["alerting"]
    assert alerting == {"alertmanagers": [{"static_configs": [{"targets": ["127.0.0.1:9"]}]}]}


def test_missing_programs_are_left_out(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with DemoMonitoring(tmp_path, Watch({"": ["127.0.0.1:1"]})) as monitoring:
        assert monitoring.processes == []
        assert monitoring.targets_up() == 0
        assert monitoring.alerts() is None
