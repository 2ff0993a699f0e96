// SPDX-License-Identifier: Apache-2.0

package waves

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// Annotations of a ClusterClass or HelmChartProxy with which users spread a change over time. Without them, all Clusters change at once.
const (
	// MaxChangingAnnotation is the number of Clusters that change at the same time, such as 10 or 5%. The next ones follow when
	// these are Available.
	MaxChangingAnnotation = "slipway.dev/max-changing-clusters"
	// FirstAnnotation selects by labels the Clusters that change before all others, such as stage=canary.
	FirstAnnotation = "slipway.dev/change-first"
	// MinHealthyAnnotation is the number of seconds for which the Clusters of a wave must stay healthy before the next wave begins. Without
	// the other two annotations, each wave has one Cluster.
	MinHealthyAnnotation = "slipway.dev/min-healthy-seconds"
)

// Limits are the user's limits for a change. The zero value changes all Clusters at once.
type Limits struct {
	Limited bool
	// Size is the maximum number of Clusters that change at the same time.
	Size int
	// Most is the owner's own limit for Size; 0 for none.
	Most int
	// First selects the Clusters that change first.
	First labels.Selector
	// MinHealthy is the time for which a wave must stay healthy.
	MinHealthy time.Duration
	// Err is a limit that is not understood. No Cluster changes then.
	Err error
}

// LimitsOf reads the annotations of a class or chart with a number of Clusters.
func LimitsOf(owner metav1.Object, clusters int) Limits {
	size, set, errSize := keys.Read(owner, MaxChangingAnnotation)
	if _, isChart := owner.(*helmv1.HelmChartProxy); isChart && set && size == "" {
		errSize = nil // charts accept this as no limit
	}
	first, _, errFirst := keys.Read(owner, FirstAnnotation)
	healthy, _, errHealthy := keys.Read(owner, MinHealthyAnnotation)
	seconds, _ := strconv.Atoi(healthy) // Read has checked it
	switch err := cmp.Or(errSize, errFirst, errHealthy); {
	case err != nil:
		return Limits{Limited: true, Err: err}
	case size+first == "" && seconds == 0:
		return Limits{}
	case size+first == "":
		size = "1"
	}
	limits := ParseLimits(size, first, clusters)
	limits.MinHealthy = time.Duration(seconds) * time.Second
	if limits.Err != nil {
		limits.Err = fmt.Errorf("annotation %s: %w", FirstAnnotation, limits.Err)
	}
	return limits
}

// Limited reports whether the Clusters of a class or chart wait for their turn.
func Limited(owner metav1.Object) bool { return LimitsOf(owner, 1).Limited }

// ParseLimits reads a size and a selector. Both may be empty.
func ParseLimits(size, first string, clusters int) Limits {
	number, isPercentage := strings.CutSuffix(strings.TrimSpace(cmp.Or(size, "100%")), "%")
	count, err := strconv.Atoi(number)
	if err != nil || count < 1 {
		return Limits{Limited: true, Err: fmt.Errorf("the size of a wave is %q: set a number such as 10, or a percentage such as 5%%", size)}
	}
	if isPercentage {
		count = max(1, clusters*min(count, 100)/100)
	}
	selector, err := labels.Parse(first)
	if err != nil {
		return Limits{Limited: true, Err: fmt.Errorf("the selector of the first Clusters is %q: set labels such as stage=canary: %w", first, err)}
	}
	return Limits{Limited: true, Size: count, First: selector}
}
