"""The main program in the archive, the .deb and the .rpm. The launcher bin/raft-exporter runs it."""

import sys
from pathlib import Path

from raft_exporter.runtime.system_cas import trust_system_cas
lazy from raft_exporter.cli import main  # OpenSSL must know the CAs first

trust_system_cas()
sys.argv[0] = str(Path(__file__).parents[1] / "bin/raft-exporter")  # for help texts and printed commands
main()
