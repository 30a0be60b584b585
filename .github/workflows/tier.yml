# Runs each part of a tier as a job: the nightly tier every night, and the release tier every Saturday.
name: tier

on:
  workflow_call:
    inputs:
      tier: {type: string, required: true}
  workflow_dispatch:
    inputs:
      tier: {type: choice, options: [nightly, release]}
  schedule:
    - cron: "0 1 * * *"
    - cron: "0 3 * * 6"

env:
  TIER: ${{ inputs.tier || (github.event.schedule == '0 3 * * 6' && 'release' || 'nightly') }}

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.15"
      - id: list
        run: echo "names=$(python3 scripts/tiers.py "$TIER" --list)" >>"$GITHUB_OUTPUT"

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # tests/upgrade runs the last release
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.15"
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version-file: observer/cmd/raftnode/go.mod
          cache: false # the tests run as root, which has its own cache
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      # Without these programs and charts, their parts skip most tests, and fail.
      - name: Install Consul and rqlite
        if: contains(fromJSON('["consul", "rqlite", "other", "year"]'), matrix.part)
        run: |
          sudo docker cp "$(docker create hashicorp/consul:latest):/bin/consul" /usr/local/bin
          gh release download --repo rqlite/rqlite --pattern '*-linux-amd64.tar.gz' --output - |
            sudo tar --extract --gzip --strip-components 1 --directory /usr/local/bin
        env:
          GH_TOKEN: ${{ github.token }}
      - name: Get the official charts
        if: matrix.part == 'charts'
        working-directory: ${{ runner.temp }}
        run: |
          gh repo clone hashicorp/vault-helm vault -- --depth 1
          for repository in hashicorp/consul-k8s openbao/openbao-helm rqlite/helm-charts; do
            gh repo clone "$repository" -- --depth 1
          done
          ln -s consul-k8s/charts/consul openbao-helm/charts/openbao helm-charts/charts/rqlite .
          echo "CHARTS=$PWD" >>"$GITHUB_ENV"
        env:
          GH_TOKEN: ${{ github.token }}
      - run: sudo -E env PATH="$PATH" make "test-$TIER" PART="$PART"
        env:
          PART: ${{ matrix.part }}
