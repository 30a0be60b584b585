name: Bug report
description: Something does not work as documented.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report security problems privately, as SECURITY.md describes.
  - type: textarea
    id: what
    attributes:
      label: What happened?
      description: What did you do, what did you expect, and what happened instead?
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of `raft-exporter doctor --no-log` and `raft-exporter status`
      description: Run both on the host of an affected sidecar. They contain member names and addresses, no secrets.
      render: text
  - type: textarea
    id: logs
    attributes:
      label: Log of the sidecar
      render: text
  - type: input
    id: versions
    attributes:
      label: Versions
      description: raft-exporter, and the system that it monitors, or your own service with its version of hashicorp/raft.
    validations:
      required: true
