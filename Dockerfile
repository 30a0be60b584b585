# docs/installation.md describes how to use another base image.
ARG BASE=python:3.15-slim-trixie

FROM ${BASE} AS build

ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_ROOT_USER_ACTION=ignore
WORKDIR /src
COPY requirements.lock requirements-build.lock ./
RUN python3 -m venv /build \
 && /build/bin/pip install --require-hashes --only-binary :all: -r requirements-build.lock \
 && python3 -m venv --without-pip /opt/raft-exporter \
 && /build/bin/pip --python /opt/raft-exporter/bin/python install --require-hashes --only-binary :all: -r requirements.lock
# The libraries in the wheels have 11 MB of debug symbols. A base without apt and strip keeps them.
# hadolint ignore=DL3008
RUN if command -v apt-get; then \
      apt-get update && apt-get install --yes --no-install-recommends binutils && rm -r /var/lib/apt/lists/*; \
    fi \
 && if command -v strip; then find /opt/raft-exporter -type f -name '*.so' -exec strip --strip-unneeded {} +; fi
COPY pyproject.toml DESCRIPTION.md LICENSE ./
COPY raft_exporter raft_exporter
COPY rules/*.yml rules/
COPY docs/*.md docs/
COPY deploy/alertmanager deploy/alertmanager
COPY deploy/examples deploy/examples
COPY grafana/dashboards grafana/dashboards
COPY grafana/provisioning grafana/provisioning
RUN /build/bin/pip wheel --no-deps --no-build-isolation --no-index --wheel-dir /dist . \
 && /build/bin/pip --python /opt/raft-exporter/bin/python install --no-deps --no-index /dist/*.whl

FROM ${BASE}

LABEL org.opencontainers.image.title="raft-exporter" \
      org.opencontainers.image.description="Prometheus exporter for clusters that use HashiCorp Raft" \
      org.opencontainers.image.version="0.12.0" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV PATH=/opt/raft-exporter/bin:$PATH PYTHONUNBUFFERED=1
COPY --from=build /opt/raft-exporter /opt/raft-exporter
# Remove pip and setuid programs of the base image. Create the directories for the sockets and the database, because new
# volumes take their owner and mode. Run both commands once to compile the Python modules that they load.
RUN find / -xdev \( -name pip -o -name 'pip[0-9-]*' -o -name ensurepip \) -prune -exec rm -rf {} + \
 && find / -xdev -type f -perm /6000 -exec chmod a-s {} + \
 && install -d -o 65532 -g 65532 -m 1777 /run/raft-exporter \
 && install -d -o 65532 -g 65532 -m 0750 /var/lib/raft-exporter \
 && raft-exporter run --help >/dev/null \
 && raft-exporter healthcheck --help >/dev/null
ENV PYTHONDONTWRITEBYTECODE=1
USER 65532:65532
EXPOSE 19641
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=5s --start-period=10s --retries=3 CMD ["raft-exporter", "healthcheck"]
ENTRYPOINT ["raft-exporter"]
CMD ["run"]
