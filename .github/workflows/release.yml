# Publishes a version tag such as v0.3.0: archives, .deb, .rpm, Python packages, container image, Helm chart, SBOM and checksums.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  each-change:
    uses: ./.github/workflows/ci.yml

  nightly:
    needs: each-change
    uses: ./.github/workflows/tier.yml
    with: {tier: nightly}

  release:
    needs: each-change
    uses: ./.github/workflows/tier.yml
    with: {tier: release}

  # Builds and tests the files that the last job publishes.
  packages:
    needs: each-change
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - name: Build the image
        run: |
          mkdir -p dist/images
          name=$(dpkg --print-architecture)
          docker build --tag "raft-exporter:$name" .
          docker save --output "dist/images/$name.tar" "raft-exporter:$name"
          echo "IMAGE_ARCHIVE=$PWD/dist/images/$name.tar" >>"$GITHUB_ENV"
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.15"
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: observer/cmd/raftnode/go.mod
          cache: false # the tests run as root, which has its own cache
      - run: sudo -E env PATH="$PATH" make test-packages test-image
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.runner }}
          path: dist/*

  publish:
    needs: [each-change, nightly, release, packages]
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write # GitHub release
      packages: write # image and chart on ghcr.io
      id-token: write # trusted publishing on PyPI
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.15"
      - name: Compare the tag with the versions in the source
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -qx "__version__ = \"$version\"" raft_exporter/__init__.py
          grep -qx "version: $version" deploy/helm/raft-exporter/Chart.yaml
          grep -qx "appVersion: $version" deploy/helm/raft-exporter/Chart.yaml
          echo "VERSION=$version" >>"$GITHUB_ENV"
      - name: Take the release notes from the changelog
        run: |
          awk -v version="$VERSION" '/^## / {found = $2 == version; next} found' CHANGELOG.md >"$RUNNER_TEMP/notes.md"
          test -s "$RUNNER_TEMP/notes.md"
      - run: make setup
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: dist
          merge-multiple: true
      - name: Build the packages, the chart and the SBOM
        run: |
          mv dist/images "$RUNNER_TEMP"
          .venv/bin/python -m hatchling build
          helm package --destination dist deploy/helm/raft-exporter
          make audit
          scripts/inventory
      - name: Log in to the registry
        run: |
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV" # an image name has no capital letters
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - name: Publish the image
        run: |
          for name in amd64 arm64; do
            docker load --input "$RUNNER_TEMP/images/$name.tar"
            docker tag "raft-exporter:$name" "$REGISTRY/raft-exporter:$VERSION-$name"
            docker push "$REGISTRY/raft-exporter:$VERSION-$name"
          done
          tags=(--tag "$REGISTRY/raft-exporter:$VERSION")
          if [[ $VERSION =~ ^[0-9.]+$ ]]; then tags+=(--tag "$REGISTRY/raft-exporter:latest"); fi # not a release candidate
          docker buildx imagetools create "${tags[@]}" "$REGISTRY/raft-exporter:$VERSION"-{amd64,arm64}
      - name: Publish the chart
        run: helm push "dist/raft-exporter-$VERSION.tgz" "oci://$REGISTRY/charts"
      - name: Publish the packages
        run: .venv/bin/uv publish --trusted-publishing always dist/*.whl "dist/raft_exporter-$VERSION.tar.gz"
      - name: Publish the release
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/notes.md" dist/*
