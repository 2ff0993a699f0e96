// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

const (
	oneFile, aSysctl = `files: [{path: /etc/company.conf, content: one}]`, `sysctls: {net.core.somaxconn: 5000}`
	noMachineChanges = `!(create|delete|update|drain) Machine `
)

// onHosts is a Cluster with a virtual IP, and its update strategy.
func onHosts(strategy string, variables ...string) files {
	return withVariables(builtin.Hosts, append(variables, "endpoint: 192.0.2.100")...).settings("all", "clusterSelector: {}, updateStrategy: "+strategy)
}

func (r *repository) allowFiles(allowed bool, names ...string) {
	for _, name := range names {
		r.Store.MustModify(r.Store.Find(hosts.HostKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: name}), "", func(content map[string]any) {
			_ = unstructured.SetNestedField(content, allowed, "spec", "allowFiles")
		})
	}
}

// hostsByRole returns the Hosts of the control plane and of the worker.
func (r *repository) hostsByRole() (controlPlane, worker string) {
	for _, machine := range r.machineObjects() {
		if name := r.hostOf(r.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)).Name; machines.IsControlPlane(machine) {
			controlPlane = name
		} else {
			worker = name
		}
	}
	return controlPlane, worker
}

func (r *repository) configs() string { return r.specs("bootstrap."+clusterGroup, "KubeadmConfig") }

func TestFilesWaitForTheHostsThatGetThem(t *testing.T) {
	for _, strategy := range []string{"InPlaceOnly", "Replace"} {
		r := newRepositoryWithHosts(t, onHosts(strategy))
		controlPlane, worker := r.hostsByRole()
		before, both := r.machineNames(), strings.Join(slices.Sorted(slices.Values([]string{controlPlane, worker})), " ")
		for _, variable := range []string{oneFile, aSysctl, "kernelModules: [nbd]", "groupFiles: [{path: /etc/company.conf, content: one}]"} {
			r.expect(r.plan(onHosts(strategy, variable)).Text(), "Blocked FilesNotAllowed.*slipway host allow-files "+both+" -n default", noMachineChanges)
		}
		r.expect(r.plan(onHosts(strategy, "files: [{path: "+builtin.ControlPlaneFolder+"/a, content: one}]")).Text(), "allow-files "+controlPlane+" -n")
		r.expect(r.plan(onHosts(strategy, "kubeletConfig: {maxPods: 50}")).Text(), "!Blocked")

		r.allowFiles(true, controlPlane)
		r.commit(onHosts(strategy, oneFile))
		r.expect(r.condition(clusterv1.TopologyReconciledCondition), "FilesNotAllowed.*allow-files "+worker+" -n")
		r.expect(r.configs(), "!company")
		r.expect(r.machineNames(), before...)

		r.allowFiles(true, "h1", "h2", "h3")
		r.run(t)
		r.expect(strings.Count(r.configs(), "company.conf"), "^2$")
	}
}

func TestNewMachinesTakeOnlyHostsThatAllowTheirFiles(t *testing.T) {
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3, 4)
	r.allowFiles(true, "h3")
	r.expect(r.plan(onHosts("Replace", oneFile)).Text(), "Blocked NoHostFits.*slipway host allow-files h1 h2 h4 -n default")
	r.allowFiles(true, "h4")
	r.commit(onHosts("Replace", oneFile))
	r.expect(fmt.Sprintln(r.hostsByRole()), "h[34] h[34]")
}

func TestMachinesThatWaitedWithFilesNeverStartWithThem(t *testing.T) {
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2)
	r.applied = onHosts("InPlaceOnly", oneFile)
	for id, text := range r.applied {
		r.write(id, text)
	}
	for range 3 {
		r.wait(t, time.Minute)
	}
	r.expect(r.Report(false).Text(), "NoHostFits.*allow-files h1 h2")
	r.commit(onHosts("InPlaceOnly"))
	r.expect(r.configs(), "!company")
	r.expect(r.condition(clusterv1.AvailableCondition), "Status:True")
}

func TestTheOnlyControlPlaneTakesItsEndpointFromAHostThatAllowsFiles(t *testing.T) {
	for _, name := range []string{"h1", "h2"} {
		r := newRepository(t, nil)
		r.addHosts(t, 1, 2)
		r.allowFiles(true, name)
		r.commit(withVariables(builtin.Hosts, oneFile).withWorkers(0))
		r.expect(fmt.Sprintln(r.hostsByRole()), name)
	}
}

func TestAWithdrawnPermissionReplacesNoMachine(t *testing.T) {
	deletingFirst := func(variables ...string) files {
		return onHosts("Replace", variables...).edited("name: a, replicas: 1",
			"name: a, replicas: 1, rollout: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}")
	}
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3)
	r.allowFiles(true, "h1", "h2", "h3")
	r.commit(deletingFirst(oneFile))
	r.allowFiles(false, "h1", "h2", "h3")
	r.run(t)
	before := r.machineNames()
	controlPlane, worker := r.hostsByRole()
	r.expect(r.Report(false).Text(), "!Blocked")

	changed := deletingFirst(oneFile, `kubeletFlags: {max-pods: "100"}`)
	r.expect(r.plan(changed).Text(), "Blocked FilesNotAllowed.*allow-files "+worker, "Blocked FilesNotAllowed.*allow-files "+controlPlane, noMachineChanges)
	r.commit(changed)
	r.wait(t, time.Hour)
	r.expect(r.machineNames(), before...)

	r.commit(deletingFirst())
	r.expect(r.configs(), "!company")
	r.expect(r.condition(clusterv1.AvailableCondition), "Status:True")
}

func TestUpdatesWithoutNewFilesNeedNoPermission(t *testing.T) {
	const strategy, flag = "InPlaceIfPossible", `kubeletFlags: {max-pods: "100"}`
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2)
	r.allowFiles(true, "h1", "h2")
	r.commit(onHosts(strategy, oneFile, aSysctl))
	r.allowFiles(false, "h1", "h2")
	before := r.machineNames()
	r.commit(onHosts(strategy, oneFile, flag))
	r.expect(r.configs(), "!somaxconn", "(?s)max-pods.*\n.*max-pods")
	r.expect(r.plan(onHosts(strategy, strings.Replace(oneFile, "one", "two", 1), flag)).Text(), "Blocked FilesNotAllowed", noMachineChanges)
	r.expect(r.plan(onHosts(strategy, oneFile, flag, "nodeTaints: [{key: a, effect: NoSchedule}]")).Text(), "Blocked FilesNotAllowed", noMachineChanges)
	r.commit(onHosts(strategy, flag))
	r.expect(r.configs(), "!company")
	r.expect(r.machineNames(), before...)
}

// The topology has passed the files on, and a window has delayed them.
func TestAPermissionThatEndsBeforeTheUpdateStopsIt(t *testing.T) {
	r := newRepositoryWithHosts(t, onHosts("InPlaceOnly"))
	r.allowFiles(true, "h1", "h2", "h3")
	r.write("policy", `{apiVersion: maintenance.slipway.dev/v1alpha1, kind: MaintenancePolicy, metadata: {namespace: default, name: never},
  spec: {clusterSelector: {}, freezes: [{from: "2000-01-01", to: "2099-01-01"}]}}`)
	r.commit(onHosts("InPlaceOnly", oneFile))
	r.expect(r.specs("bootstrap."+clusterGroup, "KubeadmConfigTemplate"), "company")
	r.allowFiles(false, "h1", "h2", "h3")
	r.write("MaintenancePolicy/never", "")
	r.run(t)
	r.expect(r.configs(), "!company")
	r.expect(r.Report(false).Text(), "KubeadmControlPlane.*Blocked FilesNotAllowed", "MachineDeployment.*Blocked FilesNotAllowed")
	r.allowFiles(true, "h1", "h2", "h3")
	r.run(t)
	r.expect(strings.Count(r.configs(), "company.conf"), "^2$")
}

func TestFilesReturnToWhatTheMachinesRunWithoutPermission(t *testing.T) {
	for _, strategy := range []string{"InPlaceOnly", "Replace"} {
		r := newRepository(t, nil)
		r.addHosts(t, 1, 2, 3)
		r.allowFiles(true, "h1", "h2", "h3")
		r.commit(onHosts(strategy, oneFile))
		before := r.machineNames()
		r.write("policy", `{apiVersion: maintenance.slipway.dev/v1alpha1, kind: MaintenancePolicy, metadata: {namespace: default, name: never},
  spec: {clusterSelector: {}, freezes: [{from: "2000-01-01", to: "2099-01-01"}]}}`)
		r.commit(onHosts(strategy, strings.Replace(oneFile, "one", "second", 1)))
		r.allowFiles(false, "h1", "h2", "h3")
		r.write("MaintenancePolicy/never", "")
		r.run(t)
		r.expect(r.plan(onHosts(strategy, strings.Replace(oneFile, "one", "third", 1))).Text(), "Cluster.*Blocked FilesNotAllowed")
		r.commit(onHosts(strategy, oneFile))
		r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
		r.expect(r.Report(false).Text(), "!Blocked")
		r.expect(r.configs()+r.specs("controlplane."+clusterGroup, "KubeadmControlPlane"), "!content:second")
		r.expect(r.machineNames(), before...)
	}
}

func TestDeletedCopiesReturnWithoutPermission(t *testing.T) {
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3)
	r.allowFiles(true, "h1", "h2", "h3")
	r.commit(onHosts("InPlaceOnly", secretFiles).contents("1", "A"))
	controlPlane, worker := r.hostsByRole()
	r.allowFiles(false, controlPlane, worker)
	if err := r.Store.Delete(t.Context(), r.secretNamed(t, fileStore)); err != nil {
		t.Fatal(err)
	}
	r.commit(r.applied.withWorkers(2))
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "FilesNotAllowed")
	r.expect(r.filesOnMachines(), "^1 1 1A$")
	r.expect(r.Report(false).Text(), "2/2 Machines available")

	r.allowFiles(true, controlPlane, worker)
	r.run(t)
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
	r.expect(r.filesOnMachines(), "^1 1 1A$")
	r.expect(len(r.secretNamed(t, fileStore).Data), "^3$") // with the salt
}

func TestNoMachineMakesWayForASuccessorThatHostsRefuse(t *testing.T) {
	inPool := func(pool string) files {
		return onHosts("Replace", oneFile).edited("name: a, replicas: 1", "name: a, replicas: 2, variables: {overrides: [{name: hostSelector, value: {"+pool+"}}]}, "+
			"rollout: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}")
	}
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3)
	r.allowFiles(true, "h1", "h2", "h3")
	r.commit(inPool(""))
	r.addHosts(t, 4, 5)
	for _, name := range []string{"h4", "h5"} {
		r.Store.MustModify(r.Store.Find(hosts.HostKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: name}), "", func(content map[string]any) {
			_ = unstructured.SetNestedField(content, "b", "metadata", "labels", "pool")
		})
	}
	before := r.machineNames()
	r.expect(r.plan(inPool("pool: b")).Text(), "Blocked FilesNotAllowed.*allow-files h4 h5 -n", noMachineChanges)
	r.allowFiles(true, "h4")
	r.commit(inPool("pool: b"))
	r.wait(t, time.Hour)
	r.expect(r.Report(false).Text(), "Blocked FilesNotAllowed.*allow-files h5 -n")
	r.expect(r.machineNames(), before...)

	r.allowFiles(true, "h5")
	r.wait(t, time.Minute)
	r.run(t)
	r.expect(r.Report(false).Text(), "!Blocked", "2/2 Machines available")
	r.expect(fmt.Sprintln(r.hostsByRole()), " h[45]")
}
