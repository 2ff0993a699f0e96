// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/klog/v2"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/cluster-api/test/framework/clusterctl"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"
)

// suite has the inputs that all specs take.
type suite struct {
	management
	ctx    context.Context
	config *clusterctl.E2EConfig
	// clusterctl is the path of clusterctl's configuration.
	clusterctl string
	proxy      framework.ClusterProxy
}

func runSpec(t *testing.T, m management, n needs, describe func(*suite)) {
	log.SetLogger(klog.Background())
	gomega.RegisterTestingT(t)
	scheme := runtime.NewScheme()
	framework.TryAddDefaultSchemes(scheme)
	s := &suite{management: m, ctx: t.Context(), config: m.readConfig(t, n)}
	s.proxy = directProxy{framework.NewClusterProxy("slipway", m.kubeconfig(), scheme)}
	s.clusterctl = s.writeRepository(t, n)

	gomega.RegisterFailHandler(ginkgo.Fail)
	// Specs rely on more than Gomega's one second: in Cluster API's suite, the declaration of KCPAdoptionSpec raises it for all.
	gomega.SetDefaultEventuallyTimeout(time.Minute)
	gomega.SetDefaultEventuallyPollingInterval(time.Second)
	ginkgo.Describe(t.Name(), func() {
		// The spec's own cleanup would delete the cluster before the parent process has explained its state.
		ginkgo.JustAfterEach(func() {
			if report := ginkgo.CurrentSpecReport(); report.Failed() {
				failure := report.Failure
				fmt.Printf("%s\n%s: %s %s\n", failure.Location.FullStackTrace, failure.Location, failure.Message, failure.ForwardedPanic)
				os.Exit(1)
			}
		})
		describe(s)
	})
	ginkgo.ReportAfterSuite("no spec is skipped", func(report ginkgo.Report) {
		specs := report.SpecReports.WithLeafNodeType(types.NodeTypeIt)
		gomega.Expect(specs).NotTo(gomega.BeEmpty())
		gomega.Expect(specs.CountWithState(types.SpecStateSkipped | types.SpecStatePending)).To(gomega.BeZero())
	})
	ginkgo.RunSpecs(t, "Cluster API "+moduleVersion())
}

func (s *suite) slipway(arguments ...string) string {
	ginkgo.GinkgoHelper()
	output, err := s.command(program, arguments...)
	gomega.Expect(err).NotTo(gomega.HaveOccurred())
	return output
}

func moduleVersion() string { return moduleDir[strings.LastIndex(moduleDir, "@")+1:] }

// readConfig does not use LoadE2EConfig, which asks the network for releases.
func (m management) readConfig(t *testing.T, n needs) *clusterctl.E2EConfig {
	config := &clusterctl.E2EConfig{}
	text, err := os.ReadFile(filepath.Join(moduleDir, "e2e/config/docker.yaml"))
	must(t, err, yaml.Unmarshal(text, config))
	config.Images, config.Providers = nil, nil
	maps.Copy(config.Variables, map[string]string{
		"KUBERNETES_VERSION": version, "KUBERNETES_VERSION_UPGRADE_TO": version, "KUBERNETES_VERSION_UPGRADE_FROM": fromVersion,
		"DOCKER_PRELOAD_IMAGES": "[]", "KUBETEST_CONFIGURATION": filepath.Join(moduleDir, "e2e/data/kubetest/conformance.yaml"),
	})
	// The node image has the etcd and CoreDNS that its kubeadm names. Clusters in memory run neither, and an empty tag skips their checks.
	images := m.succeed(t, filepath.Join(filepath.Dir(kubectl), "kubeadm"), "config", "images", "list", "--kubernetes-version", version)
	for _, image := range regexp.MustCompile(`/(etcd|coredns):(\S+)`).FindAllStringSubmatch(images, -1) {
		name, tag := strings.ToUpper(image[1]), image[2]
		if m.inMemory {
			tag = ""
		}
		config.Variables[name+"_VERSION_UPGRADE_TO"] = tag
	}
	maps.Copy(config.Variables, n.variables)
	for name := range config.Variables {
		must(t, os.Unsetenv(name)) // the framework prefers the environment
	}
	timeout := 5 * time.Minute
	if m.inMemory {
		timeout = 2 * time.Minute
	}
	for name := range config.Intervals {
		// The times for which something must stay unchanged are part of the assertions.
		if !strings.HasSuffix(name, "-stable") {
			config.Intervals[name] = []string{cmp.Or(n.timeout, timeout).String(), "1s"}
		}
	}
	return config
}

// directProxy connects to the address in a cluster's kubeconfig. For clusters in memory, the framework would forward a port of
// the Pod of Cluster API's own provider.
type directProxy struct{ framework.ClusterProxy }

func (p directProxy) GetWorkloadCluster(ctx context.Context, namespace, name string, options ...framework.Option) framework.ClusterProxy {
	kubeconfig := p.ClusterProxy.GetWorkloadCluster(ctx, namespace, name).GetKubeconfigPath()
	return framework.NewClusterProxy(name, kubeconfig, p.GetScheme(), options...)
}
