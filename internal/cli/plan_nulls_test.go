// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations/changes"
)

// nullManifests are objects with nulls. kubectl apply and kubectl create send such fields, and the server drops them.
const nullManifests = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: selector}
spec:
  clusterName: demo
  replicas: null
  selector: {matchLabels: null, matchExpressions: null}
  template:
    metadata: {labels: {a: b}, annotations: null}
    spec:
      clusterName: demo
      version: v1.37.1
      failureDomain: null
      readinessGates: null
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: demo}
      bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: demo}, dataSecretName: null}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {name: metadata, labels: null, annotations: null, finalizers: null, ownerReferences: null, creationTimestamp: null}
spec: {template: {metadata: null, spec: {customImage: null, extraMounts: null}}}
status: null
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {name: labels, labels: {a: null, b: c}, annotations: {a: null}}
spec: {template: {spec: {}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: lists}
spec:
  template:
    spec:
      clusterConfiguration: {apiServer: {extraArgs: null, certSANs: [a.example.com]}}
      joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: v, value: "1"}], taints: null}}
      files: [{path: /etc/a, content: a, owner: null}]
      users: null
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DockerMachineTemplate
metadata: {name: spec}
spec: null
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: items}
spec: {template: {spec: {preKubeadmCommands: [null]}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: data, labels: null, annotations: null}
data: null
---
apiVersion: v1
kind: ConfigMap
metadata: {name: values}
data: {a: null}
---
apiVersion: v1
kind: Secret
metadata: {name: secret, labels: {a: null}}
data: {a: null}
stringData: null
---
apiVersion: v1
kind: Namespace
metadata: {name: namespace, annotations: {a: null}}
spec: null
status: null
`

// slipway plan accepts and refuses the same nulls as the API server.
func TestPlanNulls(t *testing.T) {
	_, m := useManagementCluster(t)
	content, err := manifest.Read([]byte(nullManifests))
	if err != nil {
		t.Fatal(err)
	}
	planner := changes.Planner{Client: m.client, Namespace: "default", FieldManager: "kubectl"}
	for _, document := range content.Objects {
		created := document.Unstructured.DeepCopy()
		if created.GetKind() != "Namespace" {
			created.SetNamespace("default")
		}
		theirs := m.client.Create(t.Context(), created, client.DryRunAll)
		_, ours := planner.DryRun(t.Context(), &changes.Write{Object: document.Unstructured, Position: "file"})
		// A null cannot be an item of a list.
		if valid := created.GetName() != "items"; (theirs == nil) != valid || (ours == nil) != valid {
			t.Errorf("%s %s: slipway plan answers %v, the server %v; want valid: %t", created.GetKind(), created.GetName(), ours, theirs, valid)
		}
	}
}
