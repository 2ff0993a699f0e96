// SPDX-License-Identifier: Apache-2.0

package core

import (
	"time"
)

// Scenario is a fixed list of steps. Random steps rarely produce such a combination or timing. All
// other randomness still depends on the seed.
type Scenario struct {
	DrawSeed uint64
	Start    InitialCluster
	Steps    []Step
}

var (
	Large    = InitialCluster{ControlPlanes: 3, Workers: 2}
	Small    = InitialCluster{ControlPlanes: 1, Workers: 2}
	WithPool = InitialCluster{ControlPlanes: 1, Workers: 1, WithPool: true}
	Created  = InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true}
	// OfClass is a cluster of a ClusterClass.
	OfClass = InitialCluster{ControlPlanes: 3, Workers: 2, OfClass: true}
	// InFleet is one of six clusters of a class that changes two at a time.
	InFleet = InitialCluster{ControlPlanes: 1, Workers: 1, OfClass: true, InFleet: true}
)

func At(seconds int, what string, lasts time.Duration, which int) Step {
	return Step{At: time.Duration(seconds) * time.Second, Name: what, Duration: lasts, Choice: which}
}
