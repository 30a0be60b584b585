"""The lab: real clusters for the tests, the examination, the benchmarks and the pictures.

| to | use |
|---|---|
| find a program | ``programs`` |
| start Vault, OpenBao, Consul, Nomad or rqlite | ``servers.cluster`` |
| start nodes of the demo, which need only milliseconds | ``raftnodes.cluster`` |
| run the package and servers under a real systemd | ``machines`` |
| get the scrape job and the rules of Getting started | ``guide`` |
| follow Getting started on those hosts | ``walkthrough`` |
| cause a fault | ``faults`` |
| write through each server | ``writer`` |
| receive notifications | ``monitoring.Alerting`` |
| receive them through a pair of Alertmanagers that other teams share | ``company`` |
| ask what the example for Alertmanager inhibits | ``alertmanager_example`` |
| get notifications without processes, with a driven clock | ``delivery`` |
| judge what happened | ``judges`` |
| record a run, and replay it | ``recordings`` |
| list the releases, and get their files | ``releases``, ``commits`` |
"""
