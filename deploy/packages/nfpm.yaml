# The .deb and the .rpm. scripts/packages unpacks the archive into build/packages, and sets the variables.
name: raft-exporter
version: ${VERSION}
arch: ${ARCH}
description: Prometheus exporter for clusters that use HashiCorp Raft
license: Apache-2.0 # /opt/raft-exporter/licenses has those of the bundled packages
maintainer: The raft-exporter authors
section: net
umask: 0o022
# The configuration and the database are not files of the package, so an upgrade can't change them.
contents:
  - {src: build/packages/raft-exporter, dst: /opt/raft-exporter, type: tree}
  - {src: /opt/raft-exporter/bin/raft-exporter, dst: /usr/bin/raft-exporter, type: symlink}
  - {src: build/packages/raft-exporter/systemd/raft-exporter.service, dst: /usr/lib/systemd/system/raft-exporter.service}
  - {src: build/packages/raft-exporter/systemd/raft-exporter.service, dst: /usr/lib/systemd/system/raft-exporter@.service}
  - {src: build/packages/raft-exporter/systemd/raft-stop-in-turn@.service, dst: /usr/lib/systemd/system/raft-stop-in-turn@.service}
  - {src: build/packages/raft-exporter/systemd/sysusers.d/raft-exporter.conf, dst: /usr/lib/sysusers.d/raft-exporter.conf}
  - {src: /opt/raft-exporter/licenses, dst: /usr/share/doc/raft-exporter/licenses, type: symlink}
scripts:
  postinstall: deploy/packages/postinstall
  preremove: deploy/packages/preremove
  postremove: deploy/packages/postremove
overrides: # the unit needs /bin/kill
  deb:
    depends: [libc6 (>= 2.28), libgcc-s1 | libgcc1, libstdc++6, systemd, procps]
  rpm:
    depends: [glibc >= 2.28, 'libgcc_s.so.1()(64bit)', 'libstdc++.so.6()(64bit)', systemd, util-linux]
