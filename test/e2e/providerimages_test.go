// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/slipway-project/slipway/test/provider/registry"
)

// rackImages is a management cluster with a private registry, and releases of test/provider with two Deployments.
type rackImages struct {
	*managementCluster
	registry *registry.Registry
	// program is a layer with /manager, and digest that of the installed image of the provider's controllers.
	program []byte
	digest  string
}

// TestProviderImages takes a provider of Azure's shape from its images through upgrades, faults and a restore to its removal.
func TestProviderImages(t *testing.T) {
	t.Parallel()
	r := &rackImages{managementCluster: newManagementCluster(t), registry: registry.Start(t)}
	r.publish()
	r.mustSlipway("up", "--detach", "--kubernetes-version", version)
	r.connect()
	r.step("install", func(*testing.T) { r.install() })
	r.step("faults", func(*testing.T) { r.failUpgrades() })
	r.step("upgrade", func(*testing.T) { r.upgrade() })
	r.step("edit", func(*testing.T) { r.editDeployment() })
	r.step("restart", func(*testing.T) {
		r.registry.Set(registry.Closed)
		r.mustSlipway("down")
		r.mustSlipway("up", "--detach")
		r.expectWorking("restarted")
		r.registry.Set(registry.None)
	})
	r.step("restore", func(*testing.T) { r.restore() })
	r.step("removal", func(t *testing.T) {
		r.mustSlipway("provider", "remove", "rack", "--force")
		eventually(t, reportTimeout, "the programs and their record are removed", func() string {
			return strings.TrimSuffix(r.stored(), "{}\n") + r.processes()
		})
	})
}

func (r *rackImages) read(path string) string {
	r.t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		r.t.Fatal(err)
	}
	return string(content)
}

func (r *rackImages) publish() {
	folder := r.t.TempDir()
	files := map[string]string{
		"config.json": fmt.Sprintf(`{"auths": {%q: {"username": %q, "password": %q}}}`, r.registry.Host, registry.User, registry.Password),
		"cluster-api/clusterctl.yaml": fmt.Sprintf(`
providers: [{name: rack, type: InfrastructureProvider, url: %s/infrastructure-rack/v0.1.0/infrastructure-components.yaml}]
images: {all: {repository: "%s/providers"}}`, folder, r.registry.Host),
	}
	components := r.read(rackComponents) + r.read("../provider/operator-components.yaml")
	for _, release := range []string{"v0.1.0", "v0.2.0", "v0.3.0"} {
		files["infrastructure-rack/"+release+"/infrastructure-components.yaml"] = strings.ReplaceAll(components, "v0.1.0", release)
	}
	for name, content := range files {
		_ = os.MkdirAll(filepath.Dir(filepath.Join(folder, name)), 0o700) // the next call reports it
		if err := os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
	r.env = append(r.env, "RACK_TOKEN=valid", "XDG_CONFIG_HOME="+folder, "DOCKER_CONFIG="+folder)
	r.registry.Private.Store(true)
	r.program = registry.Layer(r.t, "usr/bin/rack="+r.read(buildRackProvider(r.t)), "manager>usr/bin/rack")
	r.digest = r.push("v0.1.0", runtime.GOARCH, r.program)
	crds := registry.Layer(r.t, "crds/shelves.yaml="+r.read("../provider/crds/shelves.yaml"))
	operator := registry.Image(r.t, runtime.GOARCH, v1.Config{Entrypoint: []string{"rack", "operator"}}, r.program, crds)
	r.registry.Push(r.t, "providers/operator:v2.0.0", registry.Index(map[string]v1.Image{runtime.GOARCH: operator}))
}

func (r *rackImages) push(tag, architecture string, layers ...[]byte) string {
	return r.registry.Push(r.t, "providers/rack:"+tag, registry.Image(r.t, architecture, v1.Config{}, layers...))
}

// stored lists the programs and downloads in the data directory, followed by their record.
func (r *rackImages) stored() string {
	downloads, _ := filepath.Glob(r.home + "/providers/.*") // the patterns are valid
	programs, _ := filepath.Glob(r.home + "/providers/*/[0-9a-f][0-9a-f]*")
	record, _ := os.ReadFile(r.home + "/providers.json") // missing before the first installation
	return strings.Join(slices.Concat(downloads, programs), "\n") + string(record)
}

// processes lists the running programs of providers.
func (r *rackImages) processes() string {
	all, _ := filepath.Glob("/proc/[0-9]*/exe") // the pattern is valid
	return strings.Join(slices.DeleteFunc(all, func(link string) bool {
		path, _ := os.Readlink(link) // empty for the processes of other users
		return !strings.HasPrefix(path, r.home+"/providers/")
	}), " ")
}

func (r *rackImages) expectDigest() {
	r.t.Helper()
	got := r.kubectl("", "get", "deployment/rack", "--namespace", "rack-system", "-o", "jsonpath={.spec.template.spec.containers[0].image}")
	if !strings.HasPrefix(got.stdout, r.registry.Host+"/providers/rack:v0.") || !strings.HasSuffix(got.stdout, "@"+r.digest) {
		r.t.Errorf("want an image with the digest %s, got %s", r.digest, got)
	}
}

// expectWorking uses the controller and the webhooks of both Deployments. The conversion needs the operator's Service.
func (r *rackImages) expectWorking(name string) {
	r.t.Helper()
	const shelf = "{apiVersion: racks.example.com/v2, kind: Shelf, metadata: {name: %s}}"
	eventually(r.t, reportTimeout, "both webhooks answer", func() string {
		if got := r.kubectl("---\n"+fmt.Sprintf(shelf, name)+"\n---"+rackCluster(name), "apply", "-f", "-"); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
	r.expectRefusal(r.kubectl("---\n"+fmt.Sprintf(shelf, "crooked"), "apply", "-f", "-"), "the shelf is crooked")
	r.expectCondition("Cluster", keyOf(name), "InfrastructureReady=True")
	r.expectOutput("provider list", "rack-system Ready")
	r.expectDigest()
}

func (r *rackImages) install() {
	r.expectRefusal(r.slipway("provider", "install", "rack:v0.1.0"),
		"/providers/rack:v0.1.0", r.digest, "/providers/operator:v2.0.0", "without isolation", "--yes")
	r.expectRefusal(r.kubectl("", "get", "namespace", "rack-system"), "NotFound")
	if r.registry.Layers.Load() > 0 || r.stored() != "" {
		r.t.Errorf("without consent, %d layers were downloaded, and the data directory has %s", r.registry.Layers.Load(), r.stored())
	}
	failed := r.run([]string{"RACK_MIGRATION=Invalid"}, "", slipwayPath, "provider", "install", "rack:v0.1.0", "--yes", "--arg=--webhook-host=127.0.0.1")
	r.expectRefusal(failed, "Downloading", "Deployment operator: its program cannot be started", "init container migrate: exit status 1", `"Invalid" is invalid`)
	r.t.Log(failed.stderr)
	// The same version needs neither the registry nor a question.
	r.registry.Set(registry.Closed)
	r.mustSlipway("provider", "upgrade", "rack:v0.1.0")
	r.registry.Set(registry.None)
	r.expectWorking("installed")
	r.read(r.home + "/logs/infrastructure-rack.log")
	r.read(r.home + "/logs/infrastructure-rack.operator.log")
}

func (r *rackImages) failUpgrades() {
	stored, processes := r.stored(), r.processes()
	const machineOffset, s390x = 18, 22
	header := []byte(r.read(slipwayPath)[:64])
	clear(header[32:52]) // the file has no further headers
	clear(header[54:])
	header[machineOffset] = s390x
	for _, test := range []struct {
		architecture, entry string
		fault               registry.Fault
		want                string
	}{
		{"s390x", "manager=1", registry.None, "built for linux/s390x, and this machine is linux/" + runtime.GOARCH},
		{runtime.GOARCH, "manager=" + string(header), registry.None, "/manager of image " + r.registry.Host + "/providers/rack:v0.2.0 is built for s390x"},
		{runtime.GOARCH, "other=1", registry.None, "it has no program /manager"},
		{runtime.GOARCH, "manager=1", registry.Damaged, "wrong digest"},
		{runtime.GOARCH, "manager=1", registry.Broken, "the download broke off"},
		{runtime.GOARCH, "manager=1", registry.Stalled, "has sent nothing for 30s"},
	} {
		r.push("v0.2.0", test.architecture, registry.Layer(r.t, test.entry))
		r.registry.Set(test.fault)
		r.expectRefusal(r.slipway("provider", "upgrade", "rack:v0.2.0", "--yes"), test.want)
		r.registry.Set(registry.None)
		r.expectOutput("provider list", "infrastructure-rack v0.1.0 v1beta1 rack-system Ready")
		if r.stored() != stored || r.processes() != processes || len(strings.Fields(processes)) != 2 {
			r.t.Errorf("after %q: the processes %s became %s, and the data directory has %s", test.want, processes, r.processes(), r.stored())
		}
	}
}

func (r *rackImages) upgrade() {
	r.push("v0.2.0", runtime.GOARCH, r.program)
	r.mustSlipway("provider", "upgrade", "rack:v0.2.0") // the digest stays
	before := r.digest
	r.digest = r.push("v0.3.0", runtime.GOARCH, r.program, registry.Layer(r.t, "etc/release=3"))
	r.expectRefusal(r.slipway("provider", "upgrade", "rack:v0.3.0"), r.digest, "--yes")
	r.mustSlipway("provider", "upgrade", "rack:v0.3.0", "--yes")
	r.expectWorking("upgraded")
	// The operator has a program and data.
	if stored := r.stored(); strings.Contains(stored, before) || strings.Count(stored, r.home) != 3 {
		r.t.Errorf("the previous program stays: %s", stored)
	}
}

// editDeployment shows that the API cannot add a program, and follows the advice for a missing one.
func (r *rackImages) editDeployment() {
	digest, layers := r.push("edited", runtime.GOARCH, registry.Layer(r.t, "manager=#!/bin/sh\n")), r.registry.Layers.Load()
	patch := fmt.Sprintf(`{"spec": {"template": {"metadata": {"annotations": {"slipway.dev/program": "%x"}},
"spec": {"containers": [{"name": "manager", "image": "%s/providers/rack@%s"}]}}}}`, sha256.Sum256([]byte(digest+" /manager")), r.registry.Host, digest)
	r.mustKubectl("", "patch", "deployment/rack", "--namespace", "rack-system", "-p", patch)
	r.expectOutput("provider list", "rack-system Failed", "records no image of it")
	if r.registry.Layers.Load() != layers {
		r.t.Error("slipway up has downloaded the image of an edited Deployment")
	}
	list := r.mustSlipway("provider", "list")
	r.t.Log(list)
	_, advice, _ := strings.Cut(list, ": slipway provider upgrade")
	advice, _, _ = strings.Cut(advice, "\n")
	r.mustSlipway(strings.Fields("provider upgrade" + advice)...)
	r.expectWorking("repaired")
}

func (r *rackImages) restore() {
	key, backup := filepath.Join(r.t.TempDir(), "key"), filepath.Join(r.t.TempDir(), "backup.age")
	r.mustKubectl(rackCluster("hot"), "apply", "-f", "-") // it waits for the provider
	r.mustSlipway("backup", "key", key)
	r.mustSlipway("backup", backup)
	r.mustSlipway("down")
	if err := os.RemoveAll(r.home); err != nil {
		r.t.Fatal(err)
	}
	r.push("v0.3.0", runtime.GOARCH, registry.Layer(r.t, "manager=the tag has moved"))
	r.registry.Set(registry.Closed)
	r.mustSlipway("restore", backup, "--key", key)
	r.mustSlipway("up", "--detach")
	r.expectOutput("provider list", "rack-system Failed", "keeps trying to download it", "404 Not Found")
	r.expectOutput("why cluster/hot", "keeps trying to download it", "slipway provider list")
	r.registry.Set(registry.None)
	r.expectWorking("restored")
}
