# SPDX-License-Identifier: Apache-2.0
# What is checked, and why. Run by hack/lint/check.sh with the linter pinned in hack/lint/go.mod.
version: "2"
run:
  timeout: 10m
  build-tags: [e2e] # for test/upstream/specs
linters:
  default: none
  enable:
    - errcheck      # an error that nobody looks at
    - errorlint     # errors are wrapped here, so == and type assertions on them are wrong
    - govet         # what go vet finds, so that it need not run once more
    - ineffassign
    - misspell
    - nolintlint    # an exception names its linter and says why
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars # http.MethodGet and the like
    - wastedassign
  settings:
    errcheck:
      # Printing to a person has no error worth an answer.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: test/sourcetree checks them, and has better words
        - -ST1005 # an error may begin with the name of a kind
        - -ST1020 # comments begin with whatever word reads best
        - -ST1021
        - -ST1022
        - -QF1001 # De Morgan's other half is not always the clearer one
        - -QF1008 # embedded fields may be named where that says more
  exclusions:
    generated: strict
    rules:
      # What is put off to the end of a function cannot change what it gives back. Files that are written are closed by hand.
      - linters: [errcheck]
        source: 'defer .*([cC]lose|RemoveAll)\('
      # A test that closes what is of no use any more, or waits for a channel to say that something ended.
      - linters: [errcheck]
        path: _test\.go
        source: '<-|Close\('
      # These tests are about the deprecated API version.
      - linters: [staticcheck]
        path: test/upstream/v1beta1/
        text: SA1019
      # Users have X25519 keys, and age cannot encrypt a file to both those and post-quantum ones, so new keys are X25519 too.
      - linters: [staticcheck]
        text: 'SA1019: filippo.io/age\.(GenerateX25519Identity|ParseRecipients) '
      # The type of a device number is not the same on every architecture.
      - linters: [unconvert]
        source: 'uint64\(\w+\.Dev\)'
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
