// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/ports"
)

// claimedHost is never contacted: no controllers run while it exists.
const claimedHost = `apiVersion: infrastructure.slipway.dev/v1alpha1
kind: Host
metadata: {name: a}
spec: {address: a.invalid, user: admin, keySecret: none, hostKey: ssh-ed25519 AAAA, claim: {id: "1", machine: a, phase: Active}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: a}
spec:
  clusterName: prod
  version: v1.36.999
  bootstrap: {dataSecretName: a}
  infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: a}
`

func TestRestoreNamesFlagsAndBundles(t *testing.T) {
	long.Case(t)
	t.Parallel()
	u := newTestUser(t)
	t.Cleanup(func() { u.expect(0, "down") })
	up := fmt.Sprint("up --detach --metrics-bind-address 127.0.0.1:", ports.Free(t))
	u.expect(0, up)
	u.expect(0, "create cluster idle --provider memory")
	u.expect(0, "rollout pause cluster/idle")
	eventually.True(u, "the list has the finding", func() bool { return strings.Contains(u.expect(0, "get clusters"), "see: slipway why cluster/idle") })
	u.expect(0, "down")
	u.expect(0, "up --detach --no-controllers", up)
	u.expect(0, "why cluster/idle", "no controllers run", "$ slipway down && slipway "+up+"\n")
	u.expect(0, "get clusters", "No controllers run")

	kubeconfig := "--kubeconfig " + u.state().Kubeconfig
	u.mustKubectl(claimedHost, kubeconfig+" create -f -")
	u.mustKubectl("", kubeconfig+` patch host a --subresource status --type merge -p {"status":{"system":{"architecture":"arm64"}}}`)
	u.expect(0, "access grant alice --view default --output-file alice")
	u.expect(0, "backup key key")
	u.expect(0, "backup first.age")
	u.expect(0, "access revoke alice")
	u.expect(0, "down")
	u.expect(0, "restore first.age --key key --replace", "the kubeconfigs of alice work again",
		"  slipway image build --hosts --kubernetes-version v1.36.999 --architecture arm64\n", "Next: slipway "+up+"\n")
}
