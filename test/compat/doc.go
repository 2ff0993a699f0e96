// SPDX-License-Identifier: Apache-2.0

// Package compat compares this version with earlier ones: programs, scripts and manifests written for
// them have to keep working, and their data has to open.
//
//   - testdata/programs has a folder for each recorded version with everything that users can rely on,
//     one fact in a line. TestPrograms compares the present tree with each. It finds names through Go
//     types and the program's behavior, so internal names may change.
//   - testdata/data has a data directory of each recorded version, and the form of its files and outputs.
//     TestData starts the present program on it and on its backup, and fails if a Machine is replaced. It
//     requires SLIPWAY_TEST_BINARIES. The YAML files are the input of the next recording. Keys and
//     passwords in there exist for this test only. A start renews the certificates; the authorities are
//     valid until December 2036.
//   - testdata/moves has a file of slipway move --to-file of each recorded version, with its key. TestMoveFiles imports it.
//   - testdata/snapshots has a folder of each format of snapshots, with its key. The database and the description are made up.
//   - testdata/exceptions.yaml lists intended breaks with their reasons.
//
// To record a version, run in its checkout:
//
//	go test ./test/compat -run 'TestPrograms|TestData|TestMoveFiles' -record v1.2
package compat
