// SPDX-License-Identifier: Apache-2.0

// Package compat compares this version with earlier ones: programs, scripts and manifests written for
// them have to keep working, and their data has to open.
//
//   - testdata/programs has a folder for each recorded version with everything that users can rely on,
//     one fact in a line. TestPrograms compares the present tree with each. It finds names through Go
//     types and the program's behavior, so internal names may change.
//   - testdata/data has a data directory of each recorded version, the files of its hosts, and the form of its files and outputs.
//     TestData starts the present program on it and on its backup, and fails if a Machine is replaced. It
//     requires SLIPWAY_TEST_BINARIES. The YAML files are the input of the next recording. A start renews
//     the certificates; the authorities are valid until December 2036.
//   - testdata/moves has a file of slipway move --to-file of each recorded version, with its key. TestData imports them.
//   - testdata/records has the objects at each step of updates in place, restores, snapshots and the care of etcd. Most are from
//     scenarios of test/simulation. The text beside an archive states how that version read each record, and how its controllers
//     continued. TestRecords compares the present controllers with it. Machines are modeled, so the files on nodes are not covered.
//   - testdata/marks is the same for interrupted moves, which TestMoveMarks repeats and rolls back.
//   - testdata/snapshots has a folder of snapshots of each recorded version, with its key. TestRecords records and restores it, and
//     TestSnapshotFiles reads it. The database and the description of 4efa2fc9 are made up.
//   - testdata/exceptions.yaml lists intended breaks with their reasons.
//
// Keys and passwords in testdata exist for these tests only.
//
// To record a version, run in its checkout, with SLIPWAY_TEST_BINARIES:
//
//	go test ./test/compat -timeout 30m -record v1.2
package compat
