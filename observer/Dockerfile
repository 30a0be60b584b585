# The example service cmd/raftnode, for deploy/compose. Build it with `docker build observer`.
FROM golang:1.27-trixie AS build

WORKDIR /src
COPY go.mod ./
COPY cmd/raftnode/go.mod cmd/raftnode/go.sum cmd/raftnode/
RUN go -C cmd/raftnode mod download
COPY . .
RUN CGO_ENABLED=0 go -C cmd/raftnode build -trimpath -ldflags="-s -w" -o /raftnode .

# busybox has wget for the health check.
FROM busybox:1.37.0-musl

LABEL org.opencontainers.image.title="raftnode" \
      org.opencontainers.image.description="Example service with hashicorp/raft, for the demo of raft-exporter" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /raftnode /usr/local/bin/raftnode
# A new volume takes its owner from this directory.
RUN mkdir -p /var/lib/raftnode && chown 65532:65532 /var/lib/raftnode
USER 65532:65532
ENTRYPOINT ["raftnode"]
