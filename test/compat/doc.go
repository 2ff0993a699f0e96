// SPDX-License-Identifier: Apache-2.0

// Package compat compares this version with earlier ones: programs, scripts and manifests written for
// them have to keep working, and their data has to open.
//
//   - testdata/programs has a folder for each recorded version with everything that users can rely on,
//     one fact in a line. TestPrograms compares the present tree with each. It finds names through Go
//     types and the program's behavior, so internal names may change. From b15d6c21 on, policies.txt has the admission policies, bindings
//     and webhooks of the manifests below deploy, without their messages. Each new or changed one counts as a break. Policies that the program
//     creates for one operation or user, such as the fence of a move, are not recorded.
//   - testdata/data has a data directory of each recorded version, the files of its hosts, and the form of its files and outputs.
//     TestData starts the present program on it and on its backup, and fails if a Machine is replaced. It
//     requires SLIPWAY_TEST_BINARIES. The YAML files are the input of the next recording. A start renews
//     the certificates; the authorities are valid until December 2036. From b15d6c21 on, a directory and a file of a move also have
//     a Cluster of a built-in class with a VolumePolicy, and with ClusterSettings that have to stay in effect.
//   - testdata/requests has the requests and commands that each version from b15d6c21 on accepted on its data. TestData repeats them after
//     the restore of the backup, and fails for each refusal. The requests are dry runs of the administrator: each object is copied and deleted,
//     and each of its fields, labels and annotations is changed and removed. Of similar objects, one is enough. The examples are created too.
//     The commands in the folder input also write. No test here has a terminal, so questions are not covered.
//   - testdata/moves has a file of slipway move --to-file of each recorded version, with its key. TestData imports them.
//   - testdata/records has the objects at each step of updates in place, restores, snapshots and the care of etcd. Most are from
//     scenarios of test/simulation. The text beside an archive states how that version read each record, and how its controllers
//     continued. TestRecords compares the present controllers with it. Machines are modeled, so the files on nodes are not covered.
//   - testdata/marks is the same for interrupted moves, which TestMoveMarks repeats and rolls back.
//   - testdata/snapshots has a folder of snapshots of each recorded version, with its key. TestRecords records and restores it, and
//     TestSnapshotFiles reads it. The database and the description of 4efa2fc9 are made up.
//   - testdata/classes has the built-in classes, and the Clusters of clusters.yaml with their settings and the objects that Machines are
//     made from. TestBuiltinClasses fails if a class differs, if the controllers change these objects, or if a setting loses its value.
//   - testdata/tasks has moves, backups and restores of a volume in each of their situations. TestVolumeTasks compares the meaning of each
//     record and the end of its task: the claims, their data, their Pods, and leftovers. The steps in between may change. Agents and
//     Kubernetes are modeled in disks_test.go and kubernetes_test.go; extend these when the controllers depend on more of them.
//   - testdata/volumes has a store with two backups of a volume, which the agent has written with restic, and the objects with their policy
//     and key. TestVolumeBackups lists them. As root with SLIPWAY_TEST_NETNS=1, it also restores them, compares the files, and adds a backup.
//   - testdata/exceptions.yaml lists intended breaks with their reasons. The entry for a refusal has to name the destructive result that it prevents.
//
// Keys and passwords in testdata exist for these tests only.
//
// With -short, each test checks only the version in the constant newest, and unused exceptions are not reported.
//
// To record a version, set that constant, and run in its checkout, as root with SLIPWAY_TEST_BINARIES and SLIPWAY_TEST_NETNS=1:
//
//	go test ./test/compat -timeout 30m -record v1.2
package compat
