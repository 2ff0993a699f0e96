// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"strings"
)

// createFromTemplate needs the provider rack in v0.2.0, whose template it gives in clusterctl's folder of overrides.
func (m *managementCluster) createFromTemplate() {
	overrides := m.t.TempDir()
	m.must(os.CopyFS(filepath.Join(overrides, "infrastructure-rack", "v0.2.0"), os.DirFS("testdata/release")))
	create := func(arguments string, parts ...string) {
		m.t.Helper()
		environment := []string{"OVERRIDESFOLDER=" + overrides, "KUBERNETES_VERSION=" + version, "RACK=first"}
		got := m.run(environment, "", slipwayPath, strings.Fields("create cluster --provider rack --wait "+arguments)...)
		if got.exitCode != 0 || !containsAll(got.stderr, append(parts, "is ready after")) || strings.Contains(got.stderr, "Warning") {
			m.t.Errorf("create cluster %s: want %q and no warning: %s", arguments, parts, got)
		}
	}
	create("templated --control-planes 3 --workers 1", "created: 3 control-plane machines, 1 worker", "ClusterResourceSet crs-ccm")
	// The controllers have completed the objects by now.
	create("templated --control-planes 3 --workers 2", "already exists", "keeps 1 replica instead of 2")
	create("neighbor --set RACK=second --label ccm=chart", "ConfigMap ccm is shared", "No chart or ClusterResourceSet selects")
	m.mustSlipway("delete", "cluster", "neighbor", "--wait")
	got := m.kubectl("", "get", "configmap/ccm", "clusterresourceset/crs-ccm", "-o", "yaml")
	if got.exitCode != 0 || !strings.Contains(got.stdout, "rack: first") {
		m.t.Errorf("the second cluster has changed the shared objects: %s", got)
	}
	m.mustSlipway("delete", "cluster", "templated", "--wait")
}
