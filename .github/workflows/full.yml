# Every Saturday, runs the tests that the checks of each change omit. No runner has rqlite, or a current Consul.
name: full

on:
  workflow_dispatch:
  schedule:
    - cron: "0 3 * * 6"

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
      - id: list
        run: |
          make setup
          make --silent test-parts | grep -Ev '^rqlite$' >parts
          echo "names=$(jq --raw-input --null-input --compact-output '[inputs]' parts)" >>"$GITHUB_OUTPUT"
        env:
          CI: "false" # This job runs no test, so it needs none of their packages.

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # tests/upgrade runs the earlier releases
          persist-credentials: false
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with:
          python-version: "3.11"
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: sudo -E env PATH="$PATH" make test-full PART="$PART"
        env:
          PART: ${{ matrix.part }}
