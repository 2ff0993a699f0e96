// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// Part is a group of programs of one version that are obtained together, from one origin.
type Part struct {
	Name string // "etcd"
	// Version is the version that the sources compile, or for Kubernetes the requested one. It is empty
	// for programs of this repository, which are identified by their sources.
	Version string
	// exact is true if other patch releases do not fit.
	exact bool
	// minimum is the earliest patch release that fits; empty for any.
	minimum string
	// releaseOnly is true if the sources are for another version.
	releaseOnly bool
	// anyRelease is true if all official releases fit, not only releases of the same minor version.
	anyRelease bool
	// defect keeps earlier releases from standing in for Version, unless a mirror has nothing else.
	defect defect
	// Substitute is the program in the images' Debian packages that serves if the part cannot be obtained.
	Substitute string

	// module is the upstream module that has the version.
	module string
	// sources are the files and folders that determine the compiled programs.
	sources  []string
	Programs []gobuild.Program
	// otherPatch is the release of Kubernetes if the sources pin another one.
	otherPatch *catalog.Release
	// Links are symbolic links to a compiled program.
	Links map[string][]string
	// required are programs that the caches of earlier versions of slipway lack.
	required []string

	// project has official releases of the part; it is empty if there are none.
	project releases.Program
	// formerProject is the variant of the releases in mirrors that were filled for earlier versions of slipway.
	formerProject releases.Program
	// archived returns the paths of the programs in the archive of a release, with their file names.
	archived func(version, arch string) map[string]string
}

// String returns the name for messages: "etcd v3.7.4".
func (p Part) String() string {
	name := map[string]string{
		"kubernetes": "Kubernetes", "coredns": "CoreDNS", "cni-plugins": "CNI plugins", "network": "the Pod network's agent",
		"imagestore": "the writer of image stores", "pause": "the pause program", "host": "the agent of nodes", "addons": "the binaries of add-ons",
	}[p.Name]
	if name == "" {
		name = p.Name
	}
	if p.Version == "" {
		return name
	}
	return name + " " + p.Version
}

// containsC reports whether compiling the part needs a C compiler.
func (p Part) containsC() bool {
	return slices.ContainsFunc(p.Programs, func(one gobuild.Program) bool { return one.C })
}

func (p Part) isTooOld(version string) bool { return catalog.CompareVersions(version, p.minimum) < 0 }

// isComplete reports whether a record has the required programs, in a version that is not too old.
func (p Part) isComplete(record Record) bool {
	return !p.isTooOld(record.Version) && !slices.ContainsFunc(p.required, func(name string) bool { return !slices.Contains(record.Files, name) })
}

// CompiledFrom adds the module and its folders from which the part is compiled.
func (p Part) CompiledFrom(module string, folders ...string) Part {
	p.sources = []string{filepath.Join(module, "go.mod"), filepath.Join(module, "go.sum")}
	for _, folder := range folders {
		p.sources = append(p.sources, filepath.Join(module, folder))
	}
	for i := range p.Programs {
		p.Programs[i].Module = module
	}
	return p
}

func kubernetesPart(r catalog.Release) Part {
	p := Part{
		Name: "kubernetes", Version: r.Version, exact: true, releaseOnly: !r.HasSources(), module: catalog.KubernetesModule,
		Links:   map[string][]string{"kubernetes": ComponentNames},
		project: releases.KubernetesServer,
		archived: func(string, string) map[string]string {
			return archivedIn("kubernetes/server/bin/", ComponentNames...)
		},
	}
	p.Programs = []gobuild.Program{{Output: "kubernetes", Packages: []string{"./kubernetes"},
		Version: func(ctx context.Context, t gobuild.Toolchain) ([]string, error) {
			facts, err := t.Module(ctx, r.Dir, catalog.KubernetesModule)
			if err != nil {
				return nil, err
			}
			return gobuild.KubernetesVersionFlags(facts)
		}}}
	if r.Version != r.Pinned {
		p.otherPatch = &r
	}
	return p.CompiledFrom(r.Dir, "kubernetes")
}

func etcdPart(r catalog.Release) Part {
	p := Part{
		Name: "etcd", Version: r.Etcd, minimum: r.NamedEtcd, module: catalog.EtcdModule,
		Programs: []gobuild.Program{{Output: "etcd", Packages: []string{"."}}},
		Links:    map[string][]string{"etcd": EtcdTools},
		required: EtcdTools,
		project:  releases.EtcdServer,
		archived: func(version, arch string) map[string]string {
			return archivedIn("etcd-"+version+"-linux-"+arch+"/", append([]string{"etcd"}, EtcdTools...)...)
		},
	}.CompiledFrom(filepath.Join(r.Dir, "etcd"), "main.go")
	if r.NamedEtcd != "" && r.NamedEtcd != r.Etcd && !catalog.IsLaterPatch(r.NamedEtcd, r.Etcd) {
		p.Version, p.releaseOnly = r.NamedEtcd, true
	}
	return p
}

// coreDNSPart returns the version of CoreDNS that kubeadm uses, because kubeadm refuses to migrate the
// configuration of others.
func coreDNSPart(r catalog.Release) Part {
	p := Part{
		Name: "coredns", Version: r.CoreDNS, exact: true, module: catalog.CoreDNSModule,
		Programs: []gobuild.Program{{Output: "coredns", Packages: []string{"."}}},
	}.CompiledFrom(filepath.Join(r.Dir, "coredns"), "main.go")
	// A pinned version is compiled or packaged, so that existing mirrors of releases stay sufficient.
	if r.NamedCoreDNS != "" && r.NamedCoreDNS != r.CoreDNS {
		p.Version, p.releaseOnly, p.project = r.NamedCoreDNS, true, releases.CoreDNSServer
		p.archived = func(string, string) map[string]string { return archivedIn("", "coredns") }
	}
	return p
}

func containerdPart(source, version string) Part {
	const commands = catalog.ContainerdModule + "/cmd/"
	module := filepath.Join(source, "runtime")
	return Part{
		Name: "containerd", Version: version, module: catalog.ContainerdModule,
		Programs: []gobuild.Program{{
			Packages: []string{commands + "containerd", commands + "containerd-shim-runc-v2", commands + "ctr"},
			Tags:     "no_btrfs no_devmapper no_zfs no_aufs",
			Version: func(ctx context.Context, t gobuild.Toolchain) ([]string, error) {
				facts, err := t.Module(ctx, module, catalog.ContainerdModule)
				if err != nil {
					return nil, err
				}
				return []string{catalog.ContainerdModule + "/version.Version=" + facts.Version,
					catalog.ContainerdModule + "/version.Package=" + catalog.ContainerdModule}, nil
			},
		}},
		project: releases.ContainerdRuntime, formerProject: releases.ContainerdWithGlibc,
		defect: defect{"v2.4.3", "denies signals between the processes of a container on Ubuntu 26.04, so that databases hang"},
		archived: func(string, string) map[string]string {
			return archivedIn("bin/", ContainerdPrograms...)
		},
	}.CompiledFrom(module)
}

func networkPluginsPart(source, version string) Part {
	return Part{
		Name: "cni-plugins", Version: version, module: catalog.NetworkPluginsModule,
		Programs: []gobuild.Program{networkPluginsProgram()},
		required: NetworkPlugins,
		project:  releases.CNI,
		archived: func(string, string) map[string]string { return archivedIn("", NetworkPlugins...) },
	}.CompiledFrom(filepath.Join(source, "runtime"))
}

// networkPluginsProgram builds all plugins of the official release, which Multus and other Pod networks expect on nodes.
func networkPluginsProgram() (all gobuild.Program) {
	for _, plugin := range []string{
		"ipam/dhcp", "ipam/host-local", "ipam/static",
		"main/bridge", "main/dummy", "main/host-device", "main/ipvlan", "main/loopback", "main/macvlan", "main/ptp", "main/tap", "main/vlan",
		"meta/bandwidth", "meta/firewall", "meta/portmap", "meta/sbr", "meta/tuning", "meta/vrf",
	} {
		all.Packages = append(all.Packages, catalog.NetworkPluginsModule+"/plugins/"+plugin)
	}
	return all
}

// crictlPart is compiled or comes from the package, so that existing mirrors of releases stay sufficient.
func crictlPart(source string) (Part, error) {
	version, err := catalog.RequiredVersion(os.DirFS(source), "runtime/go.mod", catalog.CRIToolsModule)
	return Part{
		Name: "crictl", Version: version, module: catalog.CRIToolsModule,
		Programs: []gobuild.Program{{Output: "crictl", Packages: []string{catalog.CRIToolsModule + "/cmd/crictl"},
			Version: func(context.Context, gobuild.Toolchain) ([]string, error) {
				return []string{catalog.CRIToolsModule + "/pkg/version.Version=" + version}, nil
			}}},
	}.CompiledFrom(filepath.Join(source, "runtime")), err
}

// runcPart returns the program that starts containers. Pods with the default seccomp profile need libseccomp
// in it, which is C.
func runcPart(source, version string) Part {
	return Part{
		Name: "runc", Version: version, module: catalog.RuncModule, anyRelease: true, Substitute: "the older runc of Debian",
		Programs: []gobuild.Program{{Output: "runc", Packages: []string{catalog.RuncModule},
			Tags: "seccomp urfave_cli_no_template godbus_no_tcp netgo osusergo", C: true}},
		project:  releases.RuncRuntime,
		defect:   defect{"v1.6.0", "lacks the fix of CVE-2026-135844"},
		archived: func(_, arch string) map[string]string { return map[string]string{"runc." + arch: "runc"} },
	}.CompiledFrom(filepath.Join(source, "runtime", "runc"))
}

func pausePart(source string) Part {
	return Part{Name: "pause", Programs: []gobuild.Program{{Output: "pause", Packages: []string{"./pause"}}}}.
		CompiledFrom(filepath.Join(source, "runtime"), "pause")
}

func imageStorePart(source string) Part {
	return Part{Name: "imagestore", Programs: []gobuild.Program{{Output: ImageStoreProgram, Packages: []string{"./imagestore"}}}}.
		CompiledFrom(filepath.Join(source, "runtime"), "imagestore")
}

func networkPart(source string) Part {
	module := NetworkModule(source)
	return Part{Name: "network", sources: []string{module}, Programs: []gobuild.Program{{Output: NetworkProgram, Module: module, Packages: []string{"."}}}}
}

func HostAgentPart(source string) Part {
	module := agentModule(source, "nodeagent")
	return Part{Name: "host", sources: []string{module},
		Programs: []gobuild.Program{{Output: HostAgentProgram, Module: module, Alone: true, Packages: []string{"."}}}}
}

// NetworkModule returns the folder with the sources of the Pod network's agent.
func NetworkModule(source string) string { return agentModule(source, "podnetwork") }

// agentModule finds the module of an agent. It is among the others in the unpacked sources, and next to their folder in a checkout.
func agentModule(source, name string) string {
	unpacked := filepath.Join(source, name)
	if _, err := os.Stat(unpacked); err == nil {
		return unpacked
	}
	return filepath.Join(source, "..", name)
}

// archivedIn returns the paths of programs in a folder of an archive.
func archivedIn(folder string, names ...string) map[string]string {
	paths := map[string]string{}
	for _, name := range names {
		paths[folder+name] = name
	}
	return paths
}

// Inputs returns the hash of everything that determines the compiled programs except the Go toolchain
// and the architecture. A newer toolchain alone does not make programs outdated, because that would
// compile Kubernetes again after every update of Go; go.mod requires the toolchain with needed fixes.
func (p Part) Inputs() (string, error) {
	hash := buildenv.NewHash("part/1")
	if p.module == catalog.KubernetesModule {
		hash.Add("date", os.Getenv(gobuild.SourceDateEpoch))
	}
	for _, path := range p.sources {
		if err := hash.AddSources(path); err != nil {
			return "", err
		}
	}
	return hash.Sum(), nil
}

// compile builds the programs and their links in dir.
func (p Part) compile(ctx context.Context, o buildenv.Options, t gobuild.Toolchain, dir string) (Record, error) {
	record := Record{Version: p.Version, Origin: FromSource}
	var err error
	if record.Inputs, err = p.Inputs(); err != nil {
		return Record{}, err
	}
	for _, program := range p.Programs {
		if err := program.Build(ctx, o, t, p.String(), dir); err != nil {
			return Record{}, err
		}
		record.Files = append(record.Files, program.Files()...)
		if program.C {
			record.Libraries = gobuild.CompilerVersions(ctx)
		}
	}
	for target, names := range p.Links {
		for _, name := range names {
			if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
				return Record{}, fmt.Errorf("link %s: %w", name, err)
			}
		}
		record.Files = append(record.Files, names...)
	}
	return record, nil
}

func addonsPart(source string) Part {
	return Part{Name: "addons", Programs: []gobuild.Program{{
		Output: AddonsProgram, Packages: []string{"."}, Tags: "imported",
		Imports: map[string][]string{"github.com/rancher/local-path-provisioner": {"."}, "go.universe.tf/metallb": {"controller", "speaker"}},
		// metrics-server uses neither admission nor etcd, and the imports of these files would double the time to compile it.
		Omitted: map[string][]string{"k8s.io/apiserver": {
			"pkg/server/plugins.go", "pkg/server/options/admission.go", "pkg/server/options/etcd.go", "pkg/server/options/recommended.go",
		}},
	}}}.CompiledFrom(filepath.Join(source, "addons"), "main.go")
}
