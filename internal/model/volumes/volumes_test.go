// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func machineWith(record, consent string) *clusterv1.Machine {
	annotations := map[string]string{RecordAnnotation: record, ConsentAnnotation: consent}
	return &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "a", Annotations: annotations}}
}

func TestVolumesThatHold(t *testing.T) {
	const form = `{metadata: {name: pv, annotations: {pv.kubernetes.io/provisioned-by: %s}}, status: {phase: %s},
  spec: {claimRef: {namespace: shop, name: data}, persistentVolumeReclaimPolicy: %s,
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: %s, operator: In, values: [%s]}]}]}}}}`
	for _, test := range []struct {
		provisioner, phase, policy, key, values string
		holds, warns                            bool
	}{
		{Provisioner, "Bound", "Delete", corev1.LabelHostname, "a", true, false},
		{Provisioner, "Pending", "Delete", corev1.LabelHostname, "a", true, false},
		{Provisioner, "Released", "Retain", corev1.LabelHostname, "a", true, false},
		{Provisioner, "Released", "Delete", corev1.LabelHostname, "a", false, false},
		{Provisioner, "Bound", "Delete", corev1.LabelHostname, "b", false, false},
		{"other", "Bound", "Delete", "topology.topolvm.io/node", "a", false, true},
		{"other", "Bound", "Delete", corev1.LabelHostname, "a, b", false, false},
		{"other", "Bound", "Delete", corev1.LabelTopologyZone, "a", false, false},
	} {
		list := make([]corev1.PersistentVolume, 1)
		if err := yaml.UnmarshalStrict(fmt.Appendf(nil, form, test.provisioner, test.phase, test.policy, test.key, test.values), &list[0]); err != nil {
			t.Fatal(err)
		}
		if machine := machineWith(Encode("a", OnHost(list, "a")), ""); Held(machine) != test.holds || (LossWarning(machine) != "") != test.warns {
			t.Errorf("%+v: got %v", test, RecordOf(machine))
		}
	}
}

func TestVolumeOfACheckHasNoData(t *testing.T) {
	for claim, want := range map[corev1.ObjectReference]bool{
		{Namespace: CheckClaim + "-x", Name: CheckClaim}: false, {Namespace: CheckClaim + "-x", Name: "data"}: true, {Namespace: "shop", Name: CheckClaim}: true,
	} {
		if _, hasData := From(&corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{ClaimRef: &claim}}); hasData != want {
			t.Errorf("%s/%s has data: %t", claim.Namespace, claim.Name, hasData)
		}
	}
}

func TestConsentCoversNoLaterVolume(t *testing.T) {
	for _, count := range []int{1, maxRecorded, 5000} {
		var list []Volume
		for i := range count {
			list = append(list, Volume{Name: fmt.Sprintf("%0253d", i), Claim: strings.Repeat("c", 317)})
		}
		record := Encode("a", list)
		consent := Consent(Guarded(machineWith(record, "")))
		if !Discarded(machineWith(record, consent)) || len(record)+len(consent) > 200<<10 || len(Message(MoveData, machineWith(record, ""))) > 2<<10 {
			t.Errorf("%d volumes: the consent has no effect, or a text is too long", count)
		}
		if list[count-1].Name = "later"; !Held(machineWith(Encode("a", list), consent)) {
			t.Errorf("%d volumes: the consent covers a later one", count)
		}
	}
}

func FuzzRecord(f *testing.F) {
	for _, text := range []string{"{", "null", `{"format":2}`, `{"volumes":[{}]}`, Encode("a", []Volume{{Name: "pv"}})} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if machine := machineWith(text, ""); text != "" && Message(MoveData, machine)+LossWarning(machine) == "" {
			t.Errorf("the record %q counts as no volumes", text)
		}
	})
}

func TestLongRecordNamesGuardedVolumes(t *testing.T) {
	list := []Volume{{Name: "pv", Claim: "shop/data"}}
	for i := range maxRecorded {
		list = append(list, Volume{Name: fmt.Sprint(i), Claim: "cache/data", Foreign: true})
	}
	if got := Names(AtRisk(machineWith(Encode("a", list), ""))); got != "shop/data" {
		t.Errorf("at risk: %s", got)
	}
}
