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
  shards:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - id: list
        run: names=$(go run ./hack/checks list) && echo "names=$names" >>"$GITHUB_OUTPUT"
  long:
    needs: shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.shards.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120 # with two versions of Kubernetes to compile
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # packages take their version from the history
          persist-credentials: false
      - uses: ./.github/prepare
        with:
          shard: ${{ matrix.shard }}
      - run: ${{ matrix.shard == 'engines' && 'sudo --preserve-env env "PATH=$PATH"' || '' }} make e2e-long SHARD=${{ matrix.shard }}
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # make check compares with earlier commits
          persist-credentials: false
      - uses: ./.github/prepare
      - run: make ci-full
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/prepare
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
      - run: make pins
