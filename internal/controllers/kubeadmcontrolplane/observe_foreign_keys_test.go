// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// publishingReader has an API server that publishes one key for each purpose.
type publishingReader struct {
	fakeReader
	server publishingServer
}

func (r publishingReader) Workloads() engine.Workloads { return r.server }

type publishingServer struct {
	engine.Workloads
	cert []byte
}

func (s publishingServer) Document(_ context.Context, _ engine.Key, path string) []byte {
	answer := map[string]any{"data": map[string]string{"requestheader-client-ca-file": string(s.cert)}}
	if strings.HasSuffix(path, "jwks") {
		answer = map[string]any{"keys": []any{map[string]string{"kid": credentials.TrustIn(s.cert, "").Signer}}}
	}
	text, _ := json.Marshal(answer)
	return text
}

func TestKeysThatAUserPutsBack(t *testing.T) {
	for purpose, flag := range map[credentials.Purpose]string{
		credentials.ServiceAccount: "service-account-key-file", credentials.FrontProxyCA: "requestheader-client-ca-file",
	} {
		right, err := credentials.NewPair(purpose, credentials.ECDSAP256, 0, testTime, rand.Reader)
		other, errOther := credentials.NewPair(purpose, credentials.ECDSAP256, 0, testTime, rand.Reader)
		if err != nil || errOther != nil {
			t.Fatal(err, errOther)
		}
		for name, c := range map[string]struct {
			pair             credentials.Pair
			afterMachine     time.Duration
			ownFlag, hadFlag bool
			encodedPatch     bool
			refused, adopted bool
		}{
			"right":                 {pair: right, afterMachine: time.Hour, adopted: true},
			"wrong":                 {pair: other, afterMachine: time.Hour, refused: true},
			"in a rotation":         {pair: right.WithSuccessor(other), afterMachine: time.Hour, adopted: true},
			"supplied at the start": {pair: right, afterMachine: -time.Second},
			"the server has a flag": {pair: other, afterMachine: time.Hour, ownFlag: true, adopted: true},
			"the flag is leaving":   {pair: other, afterMachine: time.Hour, hadFlag: true, adopted: true},
			"a patch may have it":   {pair: other, afterMachine: time.Hour, encodedPatch: true, adopted: true},
		} {
			controlPlane, cluster, _ := newTestObjects()
			controlPlane.Status.Initialization.ControlPlaneInitialized = new(true)
			if c.ownFlag {
				controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.APIServer.ExtraArgs = []bootstrapv1.Arg{{Name: flag}}
			}
			if c.encodedPatch {
				controlPlane.Spec.KubeadmConfigSpec.Files = []bootstrapv1.File{{Path: "/patches/kube-apiserver.yaml", Encoding: "base64", Content: "e30="}}
			}
			machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(testTime)}}
			secret := credentials.PairSecret("default", "demo", purpose, c.pair)
			secret.UID, secret.CreationTimestamp = "uid", metav1.NewTime(testTime.Add(c.afterMachine))
			reader := publishingReader{fakeReader{Reader: newFakeClient(t, secret)}, publishingServer{cert: right.Cert}}
			s := Snapshot{Now: testTime, Cluster: cluster, ControlPlane: controlPlane, Machines: []*clusterv1.Machine{machine}}
			if c.hadFlag {
				config := &bootstrapv1.KubeadmConfig{}
				config.Spec.ClusterConfiguration.APIServer.ExtraArgs = []bootstrapv1.Arg{{Name: flag}}
				s.Objects = map[string]MachineObjects{machine.Name: {Config: config}}
			}
			got, _, err := observeCertificate(t.Context(), reader, s, purpose)
			if err != nil || strings.Contains(got.Problem, "slipway repair keys demo") != c.refused || (got.OrphanedUID != "") != c.adopted {
				t.Errorf("%s, %s: %+v, %v", purpose, name, got, err)
			}
		}
	}
}
