// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

type object = unstructured.Unstructured

// waiting polls much more often than Flux, to see short moments of wrong health.
var waiting = ssa.WaitOptions{Interval: 50 * time.Millisecond, Timeout: 3 * time.Minute, FailFast: true}

// repository is the source of a Kustomization with prune and wait, for one namespace.
type repository struct {
	*testing.T
	*ssa.ResourceManager
	home, namespace, text string
	applied               []*object
}

func (r *repository) must(errs ...error) {
	r.Helper()
	if err := errors.Join(errs...); err != nil {
		r.Fatal(err)
	}
}

func (r *repository) slipway(arguments ...string) (string, error) {
	command := exec.Command(os.Getenv("SLIPWAY_TEST_PROGRAM"), arguments...)
	command.Env = []string{"HOME=" + r.home, "SLIPWAY_HOME=" + r.home}
	output, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("slipway %s: %w\n%s", arguments, err, output)
	}
	return string(output), err
}

// start runs slipway up, and returns a repository without a namespace.
func start(t *testing.T) repository {
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if binaries == "" {
		t.Skip("run it with: make e2e-flux")
	}
	log.SetLogger(log.Log.WithSink(log.NullLogSink{}))
	r := repository{T: t, home: filepath.Join(t.TempDir(), "home")}
	t.Cleanup(func() {
		_, err := r.slipway("down")
		r.must(err)
	})
	_, err := r.slipway("up", "--detach", "--disable", "docker,hosts", "--binaries", binaries)
	r.must(err)
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(r.home, "kubeconfig"))
	r.must(err)
	config.QPS = -1
	c, err := client.New(config, client.Options{})
	r.must(err)
	owner := ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}
	r.ResourceManager = ssa.NewResourceManager(c, polling.NewStatusPoller(c, c.RESTMapper(), polling.Options{}), owner)
	return r
}

func (r repository) run(name string, test func(*repository)) {
	r.Run(name, func(t *testing.T) {
		t.Parallel()
		r.T, r.namespace = t, name
		r.must(r.Client().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}))
		defer func() {
			if t.Failed() {
				t.Log(r.slipway("describe", "cluster", "memory", "-n", name, "--show-conditions=all"))
			}
		}()
		test(&r)
	})
}

func (r *repository) example(name string) string {
	text, err := os.ReadFile("../../../examples/" + name)
	r.must(err)
	return string(text) + "---\n"
}

func (r *repository) edit(old, replacement string) {
	r.Helper()
	if !strings.Contains(r.text, old) {
		r.Fatalf("the manifests lack %q", old)
	}
	r.text = strings.ReplaceAll(r.text, old, replacement)
}

func (r *repository) objects() []*object {
	objects, err := utils.ReadObjects(strings.NewReader(r.text))
	r.must(err, normalize.UnstructuredList(objects))
	for _, one := range objects {
		one.SetNamespace(r.namespace)
	}
	r.SetOwnerLabels(objects, r.namespace, "flux-system")
	return objects
}

// apply applies and prunes, and returns the changed objects.
func (r *repository) apply() (changed []string) {
	r.Helper()
	objects := r.objects()
	result, err := r.ApplyAllStaged(r.Context(), objects, ssa.DefaultApplyOptions())
	r.must(err)
	for _, entry := range result.Entries {
		if entry.Action != ssa.UnchangedAction {
			changed = append(changed, entry.String())
		}
	}
	stale := slices.DeleteFunc(r.applied, func(one *object) bool { return result.ToMap()[utils.FmtUnstructured(one)] != "" })
	options := ssa.DefaultDeleteOptions()
	options.Inclusions = r.GetOwnerLabels(r.namespace, "flux-system")
	_, err = r.DeleteAll(r.Context(), stale, options)
	r.must(err, r.WaitForTermination(stale, waiting))
	r.applied = objects
	return changed
}

// sync applies the manifests, and returns the names of the Machines. These must be complete as soon as Flux finds all objects healthy.
func (r *repository) sync(count int, version string) (names []string) {
	r.Helper()
	r.Log(r.apply())
	r.expectArgoHealth()
	r.must(r.Wait(r.applied, waiting))
	defer r.expectArgoHealth()
	for _, machine := range r.list("cluster.x-k8s.io/v1beta2", "Machine") {
		running, _, _ := unstructured.NestedString(machine.Object, "status", "nodeInfo", "kubeletVersion")
		if running != version || machine.GetDeletionTimestamp() != nil {
			r.Fatalf("healthy too early: Machine %s runs %q, and has the deletion time %v", machine.GetName(), running, machine.GetDeletionTimestamp())
		}
		names = append(names, machine.GetName())
	}
	if len(names) != count {
		r.Fatalf("healthy too early: want %d Machines, got %v", count, names)
	}
	if drift := r.apply(); len(drift) > 0 {
		r.Fatalf("drift: %v", drift)
	}
	return names
}

func (r *repository) list(apiVersion, kind string) []object {
	list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": apiVersion, "kind": kind + "List"}}
	r.must(r.Client().List(r.Context(), list, client.InNamespace(r.namespace)))
	return list.Items
}

// expectNewInProgress uses dry runs, which return objects that no controller has seen.
func (r *repository) expectNewInProgress(kinds ...string) {
	for _, one := range r.objects() {
		if slices.Contains(kinds, one.GetKind()) {
			r.must(r.Client().Create(r.Context(), one, client.DryRunAll))
			if health, err := status.Compute(one); err != nil || health.Status != status.InProgressStatus {
				r.Errorf("a new %s is %v, %v", one.GetKind(), health, err)
			}
		}
	}
}

func (r *repository) expectWarnings(command string, want ...string) {
	r.Helper()
	output, err := r.slipway(append(strings.Fields(command), "-n", r.namespace)...)
	r.must(err)
	const prefix = "Warning: Flux manages "
	if strings.Count(output, prefix) != len(want) || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(output, prefix+text) }) {
		r.Errorf("want warnings about %q", want)
	}
	r.Logf("slipway %s\n%s", command, output)
}

func (r *repository) expectReplaced(count int, before, after []string) {
	r.Helper()
	if gone := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return slices.Contains(after, name) }); len(gone) != count {
		r.Fatalf("want %d replaced Machines, got %v after %v", count, after, before)
	}
}

// pruneAll deletes all objects at once, unlike slipway delete.
func (r *repository) pruneAll() {
	r.Helper()
	kinds := map[string]string{"Secret": "v1", "Machine": "cluster.x-k8s.io/v1beta2", "DevMachine": "infrastructure.cluster.x-k8s.io/v1beta2"}
	for _, one := range r.applied {
		kinds[one.GetKind()] = one.GetAPIVersion()
	}
	r.text = ""
	r.apply()
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		for _, left := range r.list(kinds[kind], kind) {
			r.must(r.WaitForTermination([]*object{&left}, waiting))
		}
	}
}
