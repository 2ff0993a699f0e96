// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// KubeadmImages returns the images that a kubeadm program uses for a version of Kubernetes.
func KubeadmImages(ctx context.Context, kubeadm, version string) ([]string, error) {
	output, err := gobuild.Command{Program: kubeadm, Args: []string{"config", "images", "list", "--kubernetes-version", version}}.Run(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the images of kubeadm: %w", err)
	}
	return strings.Fields(output), nil
}

// imageVersion matches tags such as v1.14.6, and 3.7.0-0 with the revision of the image.
var imageVersion = regexp.MustCompile(`/(etcd|coredns):v?([0-9]+\.[0-9]+\.[0-9]+)(-[0-9]+)?$`)

// AskKubeadm obtains Kubernetes if the sources do not pin its version, and adds the etcd and the CoreDNS that its kubeadm names.
// The acquisition must be native, and the caller must not hold the cache's lock.
func (a *Acquisition) AskKubeadm(ctx context.Context, r catalog.Release) (catalog.Release, error) {
	if r.Version == r.Pinned {
		return r, nil
	}
	set := KubernetesSet(r)
	set.Needed = []string{"kubernetes"}
	if err := a.lockAndEnsure(ctx, set); err != nil {
		return r, err
	}
	images, err := KubeadmImages(ctx, filepath.Join(a.Dir(set), "kubeadm"), r.Version)
	if err != nil {
		return r, err
	}
	named := map[string]string{}
	for _, image := range images {
		if match := imageVersion.FindStringSubmatch(image); match != nil {
			named[match[1]] = "v" + match[2]
		}
	}
	r.NamedEtcd, r.NamedCoreDNS = named["etcd"], named["coredns"]
	if r.NamedEtcd == "" || r.NamedCoreDNS == "" {
		return r, fmt.Errorf("kubeadm %s names no releases of etcd and CoreDNS among its images %.100q; use a later slipway, or Kubernetes %s",
			r.Version, images, r.Pinned)
	}
	a.Options.Noticef("Kubernetes %s is untested with this version of Slipway. Its kubeadm names etcd %s and CoreDNS %s.",
		r.Version, r.NamedEtcd, r.NamedCoreDNS)
	return r, nil
}
