"""The order of the steps, and the script that the examination takes from the docs."""

import random
from types import SimpleNamespace

import pytest
import yaml

from lab.judges.history import History
from lab.servers import getting_started
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS, variants_of
from lab.timeline import Span
from tests.exam.rolling_restart import script
from tests.exam.steps import STEPS, possible, shuffled, take_next


def order(seed):
    return shuffled(list(STEPS), random.Random(seed))


def test_a_seed_orders_all_steps_in_its_own_way():
    assert sorted(order(1)) == sorted(STEPS)
    assert order(1) == order(1) != order(2)


def test_a_step_needs_its_system_and_variant():
    vault, nomad = SYSTEMS["vault"], SYSTEMS["nomad"]
    assert "leader-sealed" in possible(vault, VARIANTS["example"])
    assert "leader-sealed" not in possible(vault, VARIANTS["transit"])
    assert "commits-slow" not in possible(nomad, VARIANTS["getting-started"])
    assert "new-token" in possible(nomad, VARIANTS["example"])
    assert not {"new-token", "leader-sealed"} & set(possible(nomad, VARIANTS["no-token"]))


def test_no_member_is_stopped_four_times_in_15_minutes():
    history = History(absences=[Span("n1", time, time + 10) for time in (100, 200, 300)])
    left = ["power-off", "transfer"]
    assert take_next(left, history, ["n1", "n2"], now=400) == "transfer"
    assert take_next(left, history, ["n1", "n2"], now=400) == "replace-hosts"
    assert take_next(left, history, ["n1", "n2"], now=1100) == "power-off"


def test_the_script_of_the_docs_gets_the_hosts():
    text = script(["10.0.0.1", "10.0.0.2"])
    assert 'remaining="10.0.0.1 10.0.0.2"\n' in text
    assert "safe-to-restart --next" in text
    assert "```" not in text


@pytest.mark.parametrize("system", ["openbao", "vault", "consul", "nomad"])
def test_the_default_variant_has_the_configuration_of_getting_started(system, tmp_path):
    assert VARIANTS[variants_of(system)[0]].getting_started
    server = SimpleNamespace(local="127.0.0.1", data=tmp_path, store=tmp_path)
    for name in ("api_port", "reports_data_dir", "requires_client_certificate"):
        setattr(server, name, getattr(SYSTEMS[system], name))
    config = yaml.safe_load(getting_started.configuration_for(server))
    assert set(config) == {"cluster", "node", "reports", "store", "web"}
    getting_started.write_secrets(tmp_path)
    assert (tmp_path / config["reports"]["token_file"]).read_text()
    assert (tmp_path / config["web"]["token_file"]).read_text()
    assert config["node"]["api"]["token_file"] == getting_started.TOKEN_FILE
    assert ("cert_file" in config["node"]["api"]["tls"]) == SYSTEMS[system].requires_client_certificate
