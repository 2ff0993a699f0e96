# SPDX-License-Identifier: Apache-2.0
# docs/development/releasing.md describes the steps. No job restores a cache, so that nothing from an earlier run reaches a package.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
jobs:
  pins:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - run: hack/release pins
      - run: hack/release modules
      - run: make check-page
  packages:
    needs: pins
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ github.ref }} # keeps the tag annotated, so that git describe prefers it to that of a candidate
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: test "$(git rev-parse HEAD)" = "$GITHUB_SHA" # the provenance names this commit
      - run: hack/release tag "$GITHUB_REF_NAME"
      - run: make dist
      # Before the test, which runs downloaded programs with access to the container engine.
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: bin/dist
          if-no-files-found: error
          compression-level: 0
          overwrite: true
      - run: hack/release cluster
  draft:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: packages
          path: bin/dist
      - id: provenance
        uses: actions/attest-build-provenance@v3
        with:
          subject-path: bin/dist/*
      - run: cp "$BUNDLE" bin/dist/provenance.sigstore.json && hack/release draft "$GITHUB_REF_NAME"
        env:
          BUNDLE: ${{ steps.provenance.outputs.bundle-path }}
          GH_TOKEN: ${{ github.token }}
