// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestOrderOfManualSteps(t *testing.T) {
	tree := clustertree.Tree{Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "demo"}}}
	for want, snapshot := range map[string]*restore.Snapshot{
		"verify demo -n team --from s1 .*pkill.*restore demo -n team --from s1 --manual --fenced a,b 4.": {Name: "s1"},
		"pkill.*/var/lib/etcd/member/snap/db.*recover cluster demo -n team --manual --fenced a,b 4.":     nil,
	} {
		proposal := restore.Proposal{Snapshot: snapshot, Lost: []string{"a", "b"}, Manual: true}
		if got := strings.Join(ManualSteps(tree, proposal, false), " "); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("the steps do not match %q: %s", want, got)
		}
		if got := strings.Join(ManualSteps(tree, proposal, true), " "); strings.Contains(got, "pkill") {
			t.Errorf("a restore that has begun asks to stop the control plane: %s", got)
		}
	}
}
