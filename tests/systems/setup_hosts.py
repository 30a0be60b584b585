"""Runs ``setup`` on a host, and reads what it has changed."""

import yaml

from lab.walkthrough import INSTALL

YES = "raft-exporter setup --cluster prod --yes"
JOIN = "raft-exporter setup --join raft-exporter.join"
CONFIG = "etc/raft-exporter/raft-exporter.yml"
_STATE = """find /etc/raft-exporter /etc/systemd/system /root -type f,l -printf '%p %m %g %T@ %s\\n' | sort
    systemctl show --property MainPID raft-exporter"""


def refusal(machine, command=YES, answer="", **variables):
    """Return the one line of a command that fails, and changes nothing on the host."""
    before = machine.run(_STATE)
    result = machine.sh(command, answer, **variables)
    (line,) = result.stderr.splitlines()
    assert (result.returncode, machine.run(_STATE)) == (1, before), line
    return line


def api_of(machine):
    return yaml.safe_load((machine.root / CONFIG).read_text())["node"]["api"]


def tokens(server):
    if server.has_seal:
        return len(server.call("LIST", "/v1/auth/token/accessors")["data"]["keys"])
    return len(server.call("GET", "/v1/acl/tokens"))


FOLDER = "/etc/raft-exporter"
CURL = f"curl --fail --silent --cacert {FOLDER}/own-tls/ca.crt --user prometheus:$(cat {FOLDER}/web.password)"


def copy_of(host, name):
    return (host.root / FOLDER[1:] / name).read_text()


def with_command(host, server):
    host.run(f"{INSTALL}ln -s {server.binary()} /usr/bin/{server.program}")
