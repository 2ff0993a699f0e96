# SPDX-License-Identifier: Apache-2.0
name: Prepare
description: Installs Go, Node.js and micromamba, keeps built images, and allows the user namespaces that tests create.
inputs:
  shard:
    description: The shard, which has its own cache, because some need two versions of Kubernetes.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27" # as in go.mod: TestGuard counts allocations for that one
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - uses: actions/setup-node@v5
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v2
    - uses: actions/cache@v4
      with:
        path: ~/.cache/slipway
        key: slipway-${{ inputs.shard || github.job }}-${{ hashFiles('internal/nodeimage/**', 'internal/nodeagent/**', 'internal/podnetwork/**') }}
        restore-keys: slipway-${{ inputs.shard || github.job }}- # a change of the agent keeps Kubernetes
    - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
