// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Annotations of a ClusterClass with which users spread a change over time. Without them, all Clusters change at once.
const (
	// MaxChangingAnnotation is the number of Clusters that change at the same time, such as 10 or 5%. The next ones follow when
	// these are Available.
	MaxChangingAnnotation = "slipway.dev/max-changing-clusters"
	// FirstAnnotation selects by labels the Clusters that change before all others, such as stage=canary.
	FirstAnnotation = "slipway.dev/change-first"
)

// Annotations of the controllers.
const (
	// KindsInUseAnnotation on a ClusterClass lists the kinds of its Clusters' infrastructure and control planes, as Kind.group.
	KindsInUseAnnotation = "slipway.dev/kinds-in-use"
	// RecordedRevisionsAnnotation on a ClusterClass lists its stored revisions, the current one last.
	RecordedRevisionsAnnotation = "slipway.dev/revisions"
	// RevisionAnnotation on a Cluster is the revision of its class that it should have.
	RevisionAnnotation = "slipway.dev/class-revision"
	// DoneRevisionAnnotation on a Cluster is the revision that all of its machines had last.
	DoneRevisionAnnotation = "slipway.dev/class-revision-done"
)

// Waves are the user's limits for a change of a class.
type Waves struct {
	// Size is the maximum number of Clusters that change at the same time.
	Size int
	// First selects the Clusters that change first; nil if there are none.
	First labels.Selector
}

// WavesOf returns the limits of a class with a number of Clusters. limited is false if all Clusters change at once.
func WavesOf(class *clusterv1.ClusterClass, clusters int) (waves Waves, limited bool, err error) {
	waves.Size = clusters
	text, limited := class.Annotations[MaxChangingAnnotation]
	if limited {
		if waves.Size, err = waveSize(text, clusters); err != nil {
			return waves, true, fmt.Errorf("annotation %s of ClusterClass %s is %q: %w", MaxChangingAnnotation, class.Name, text, err)
		}
	}
	if text, exists := class.Annotations[FirstAnnotation]; exists {
		limited = true
		if waves.First, err = labels.Parse(text); err != nil {
			return waves, true, fmt.Errorf("annotation %s of ClusterClass %s is %q: set labels such as stage=canary: %w", FirstAnnotation, class.Name, text, err)
		}
	}
	return waves, limited, nil
}

// ParseWaves reads the same limits for other changes of a fleet. An empty text sets no limit.
func ParseWaves(size, first string, clusters int) (waves Waves, err error) {
	if waves.Size, err = waveSize(cmp.Or(size, "100%"), clusters); err != nil {
		return waves, fmt.Errorf("the size of a wave is %q: %w", size, err)
	}
	if waves.First, err = labels.Parse(first); err != nil {
		return waves, fmt.Errorf("the selector of the first Clusters is %q: set labels such as stage=canary: %w", first, err)
	}
	return waves, nil
}

func waveSize(text string, clusters int) (int, error) {
	number, isPercentage := strings.CutSuffix(strings.TrimSpace(text), "%")
	size, err := strconv.Atoi(number)
	if err != nil || size < 1 {
		return clusters, errors.New("set a number such as 10, or a percentage such as 5%")
	}
	if isPercentage {
		size = max(1, clusters*min(size, 100)/100)
	}
	return size, nil
}

// FirstOf returns the waiting Clusters that change before the others; all if there are none.
func FirstOf[T any](waiting []T, waves Waves, labelsOf func(T) map[string]string) []T {
	first := slices.DeleteFunc(slices.Clone(waiting), func(c T) bool { return waves.First != nil && !waves.First.Matches(labels.Set(labelsOf(c))) })
	if len(first) == 0 {
		return slices.Clone(waiting)
	}
	return first
}

// NextWave returns the Clusters that change together. Clusters that are not available come before healthy ones, so that a change that
// repairs them, or takes back another one, reaches them soon.
func NextWave[T any](waiting []T, waves Waves, labelsOf func(T) map[string]string, available func(T) bool) []T {
	first := FirstOf(waiting, waves, labelsOf)
	wave := slices.DeleteFunc(slices.Clone(first), available)
	wave = append(wave, slices.DeleteFunc(first, func(c T) bool { return !available(c) })...)
	return wave[:min(waves.Size, len(wave))]
}
