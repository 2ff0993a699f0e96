// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-project/slipway/test/testimages"
)

const productionExample = "examples/production.yaml"

// clusterFile is a user's copy of an example, which describes the cluster "prod".
type clusterFile struct {
	management *managementCluster
	text       string
}

// productionFile changes only the addresses and the version, so that the tests boot the cluster that the manual recommends.
func (p *hostPool) productionFile(kubernetesVersion string) *clusterFile {
	p.t.Helper()
	f := p.exampleFile(productionExample, kubernetesVersion)
	f.replace("10.0.0.100", p.network.VirtualIP())
	f.replace("10.0.0.200-10.0.0.220", p.network.SecondVirtualIP())
	return f
}

func (p *hostPool) exampleFile(example, kubernetesVersion string) *clusterFile {
	p.t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, example))
	p.must(err)
	f := &clusterFile{management: p.managementCluster, text: string(text)}
	f.setVersion(talkTo, kubernetesVersion)
	return f
}

// replace fails for a missing text, because a test would otherwise pass without its edit.
func (f *clusterFile) replace(old, replacement string) {
	t := f.management.t
	t.Helper()
	if count := strings.Count(f.text, old); count != 1 {
		t.Fatalf("the copy of the example has %q %d times; want it once:\n%s", old, count, f.text)
	}
	f.text = strings.Replace(f.text, old, replacement, 1)
}

func (f *clusterFile) setVersion(from, to string) { f.replace("version: "+from, "version: "+to) }

// addVariable takes the value as one line of YAML.
func (f *clusterFile) addVariable(name, value string) {
	const list = "    variables:\n"
	f.replace(list, list+"    - name: "+name+"\n      value: "+value+"\n")
}

func (f *clusterFile) save() (path string) { return testimages.File(f.management.t, f.text) }

// apply returns the plan and the progress.
func (f *clusterFile) apply(flags ...string) string {
	m := f.management
	m.t.Helper()
	got := m.slipway(append([]string{"apply", "-f", f.save(), "--yes"}, flags...)...)
	if got.exitCode != 0 {
		m.t.Fatalf("slipway apply: %s\nThe file is:\n%s", got, f.text)
	}
	return got.stdout + got.stderr
}
