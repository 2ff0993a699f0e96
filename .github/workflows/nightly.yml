# SPDX-License-Identifier: Apache-2.0
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  SLIPWAY_DOCKER_ISOLATED: "true"
jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        target: [e2e-long, e2e-vm, sim, sim-mutants, compare-classes, test-sharing]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # packages take their version from the history
          persist-credentials: false
      - uses: ./.github/prepare
      - run: make ${{ matrix.target }}
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/prepare
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
