// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

func TestFirstRemedyKeepsADiskThatMayExist(t *testing.T) {
	silent := []string{
		"Machine/a NodeReady Unknown NodeReadyUnknown", "Machine/b NodeReady True NodeReady", "Machine/c NodeReady True NodeReady",
		"Machine/a @" + volumes.RecordAnnotation + " " + volumes.Encode("a", []volumes.Volume{{Name: "1", Claim: "shop/data"}}),
		"Machine/a @" + volumes.NotesAnnotation + ` {"claims":{"shop/data":{"backup":"d","saved":"2026-11-26T03:00:00Z"}}}`,
	}
	failed := append(slices.Clone(silent), "HostMachine/a HostHealthy False Unhealthy", "HostMachine/a Ready False NotReady")
	noQuorum := []string{
		"Cluster/demo RemoteConnectionProbe False ProbeFailed", "Cluster/demo EtcdQuorumLost True QuorumLost", "Cluster/demo Available False NotAvailable",
	}
	finding := func(cause hostsv1.FindingCause) hostsv1.HostStatus {
		return hostsv1.HostStatus{Findings: []hostsv1.Finding{{Cause: cause, Severity: hostsv1.SeverityError}}}
	}
	empty := hostsv1.HostStatus{Conditions: []metav1.Condition{conditions.True(hosts.ReinstalledCondition, "", "")}}
	const looks, address = `^\[({[^}]* look} )*`, `{slipway host add admin@NEW-ADDRESS --name server-`
	for name, c := range map[string]struct {
		changes []string
		host    hostsv1.HostStatus
		want    string
	}{
		"before the inspection": {
			silent, hostsv1.HostStatus{}, looks + `{slipway repair .*host check server-a look} ` + address + `a manual} {slipway volume restore`,
		},
		"no repair is possible":     {failed, hostsv1.HostStatus{}, looks + address + `a manual}.*volume restore`},
		"no way to the host":        {failed, finding(hostsv1.CauseJumpHostFails), looks + `{slipway volume move shop/data --cluster demo --to NAME manual}`},
		"the node moves":            {failed, finding(hosts.CauseAddressChanging), looks + `{[^}]* look}\]`},
		"the disk is gone":          {failed, empty, looks + `{slipway volume restore`},
		"all servers may have left": {noQuorum, hostsv1.HostStatus{}, looks + `(` + address + `. manual} ){3}{slipway recover`},
		"all nodes move":            {noQuorum, finding(hosts.CauseAddressChanging), looks + `{[^}]* look}\]`},
		"all disks are gone":        {noQuorum, empty, looks + `{slipway recover`},
	} {
		v := threeHosts(t, c.changes...)
		v.edit("Machine/a", func(m *unstructured.Unstructured) {
			_ = unstructured.SetNestedField(m.Object, "host://a", "spec", "providerID")
		})
		tree, _ := v.fleet.newTree(v.fleet.objects.ofCluster(v.key), v.key.Name)
		read := func(_ schema.GroupKind, name string) (*unstructured.Unstructured, error) {
			host := &hostsv1.Host{Spec: hostsv1.HostSpec{User: "admin", Claim: &hostsv1.HostClaim{Phase: hostsv1.ClaimActive}}, Status: c.host}
			host.Namespace, host.Name = v.key.Namespace, name
			content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(host)
			return &unstructured.Unstructured{Object: content}, err
		}
		why := verdicts.Explain(t, remedy.Advisor{Tree: tree, ReadTemplate: read}, clustertree.OfCluster(tree.Cluster))
		if got := fmt.Sprint(why.Commands); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
