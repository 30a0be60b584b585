---
argument_specs:
  main:
    short_description: Set up raft-exporter
    description:
      - Installs the package, and runs C(raft-exporter setup). The hosts of the play must be the servers of one cluster.
    options:
      raft_exporter_cluster:
        description: Name of the cluster. With several systems on the hosts, each gets SYSTEM-NAME.
        type: str
        required: true
      raft_exporter_package:
        description: The .deb or the .rpm on the controller. If it is empty, the package must be installed already.
        type: str
        default: ""
      raft_exporter_system:
        description: Set up only this system. By default, all that run on the hosts.
        type: str
        choices: ["", vault, openbao, consul, nomad]
        default: ""
      raft_exporter_setup_environment:
        description:
          - The variables of an administrator on the first host, such as VAULT_ADDR, VAULT_TOKEN and VAULT_CACERT.
          - Only the first run needs them, and a run that replaces the token or the TLS files, or turns on the write probe.
        type: dict
        default: {}
      raft_exporter_first_host:
        description: The host whose secrets the others get. By default, the first host of the play that has a sidecar, and whose servers run.
        type: str
        default: ""
      raft_exporter_replace:
        description:
          - What to replace on all hosts. C(token) creates a new one, and C(tls) copies the files in the variables of the first host.
          - C(ca) creates a new CA for the sidecars. C(secrets) gives the other hosts the secrets and the CA of the first one.
        type: list
        elements: str
        choices: [token, tls, ca, secrets]
        default: []
      raft_exporter_write_probe:
        description:
          - If it is not set, a new cluster gets the write probe, and an existing one stays as it is.
          - C(true) turns it on, even on hosts that have a sidecar. That adds one permission to the policy, and one key to each configuration.
          - C(false) leaves it out of a new cluster, and does not turn it off. If the first host has the probe, the other hosts get it too.
        type: bool
      raft_exporter_tls:
        description:
          - If it is not set, a new cluster gets TLS and a password, with a CA for its sidecars alone. An existing one stays as it is.
          - C(true) also converts an existing cluster. C(false) leaves TLS out of a new cluster, and does not turn it off.
        type: bool
      raft_exporter_tls_dir:
        description:
          - Turn on TLS and a password with your own PKI, even on hosts that have a sidecar. This folder on each host has its tls.crt, tls.key and ca.crt.
          - An empty value does not turn TLS off.
        type: str
        default: ""
      raft_exporter_expected_voters:
        description: Sets C(cluster.expected_voters). If it is not set, that key stays as it is.
        type: int
      raft_exporter_checks:
        description: Sets these keys of the section C(checks). The others stay as they are.
        type: dict
        default: {}
        options:
          free_disk_mib:
            description: Free space of the data directory, in MiB, below which a ticket opens.
            type: int
          certificate_notice:
            description: How long before a certificate expires a ticket opens, such as C(30d).
            type: str
          token_notice:
            description: The same for the sidecar's token.
            type: str
          slow_write:
            description: Time above which a write counts as slow, such as C(250ms).
            type: str
