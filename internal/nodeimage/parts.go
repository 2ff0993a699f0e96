// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
)

// part is a group of programs of one version that are obtained together, from one origin.
type part struct {
	name string // "etcd"
	// version is the version that the sources compile, or for Kubernetes the requested one. It is empty
	// for programs of this repository, which are identified by their sources.
	version string
	// exact is true if other patch releases do not fit.
	exact bool
	// anyRelease is true if all official releases fit, not only those of the same minor version.
	anyRelease bool
	// substitute is the program in the images' Debian packages that serves if the part cannot be obtained.
	substitute string

	// module is the upstream module that has the version.
	module string
	// sources are the files and folders that determine the compiled programs.
	sources  []string
	programs []program
	// otherPatch is the release of Kubernetes if the sources pin another one.
	otherPatch *release
	// links are symbolic links to a compiled program.
	links map[string][]string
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
func (p part) String() string {
	name := map[string]string{
		"kubernetes": "Kubernetes", "coredns": "CoreDNS", "cni-plugins": "CNI plugins", "network": "the Pod network's agent",
		"imagestore": "the writer of image stores", "pause": "the pause program", "host": "the agent of nodes", "addons": "the programs of add-ons",
	}[p.name]
	if name == "" {
		name = p.name
	}
	if p.version == "" {
		return name
	}
	return name + " " + p.version
}

// containsC reports whether compiling the part needs a C compiler.
func (p part) containsC() bool {
	return slices.ContainsFunc(p.programs, func(one program) bool { return one.c })
}

// isComplete reports whether a record has the required programs.
func (p part) isComplete(record partRecord) bool {
	return !slices.ContainsFunc(p.required, func(name string) bool { return !slices.Contains(record.Files, name) })
}

// compiledFrom adds the module and its folders from which the part is compiled.
func (p part) compiledFrom(module string, folders ...string) part {
	p.sources = []string{filepath.Join(module, "go.mod"), filepath.Join(module, "go.sum")}
	for _, folder := range folders {
		p.sources = append(p.sources, filepath.Join(module, folder))
	}
	for i := range p.programs {
		p.programs[i].module = module
	}
	return p
}

func kubernetesPart(r release) part {
	p := part{
		name: "kubernetes", version: r.version, exact: true, module: kubernetesModule,
		links:   map[string][]string{"kubernetes": componentNames},
		project: releases.KubernetesServer,
		archived: func(string, string) map[string]string {
			return archivedIn("kubernetes/server/bin/", componentNames...)
		},
	}
	p.programs = []program{{output: "kubernetes", pkgs: []string{"./kubernetes"}, version: func(ctx context.Context, t toolchain) ([]string, error) {
		facts, err := t.module(ctx, r.dir, kubernetesModule)
		if err != nil {
			return nil, err
		}
		return kubernetesVersionFlags(facts)
	}}}
	if r.version != r.pinned {
		p.otherPatch = &r
	}
	return p.compiledFrom(r.dir, "kubernetes")
}

func etcdPart(r release) part {
	return part{
		name: "etcd", version: r.etcd, module: etcdModule,
		programs: []program{{output: "etcd", pkgs: []string{"."}}},
		links:    map[string][]string{"etcd": etcdTools},
		required: etcdTools,
		project:  releases.EtcdServer,
		archived: func(version, arch string) map[string]string {
			return archivedIn("etcd-"+version+"-linux-"+arch+"/", append([]string{"etcd"}, etcdTools...)...)
		},
	}.compiledFrom(filepath.Join(r.dir, "etcd"), "main.go")
}

// coreDNSPart returns the version of CoreDNS that kubeadm uses, because kubeadm refuses to migrate the
// configuration of others.
func coreDNSPart(r release) part {
	return part{
		name: "coredns", version: r.coreDNS, exact: true, module: coreDNSModule,
		programs: []program{{output: "coredns", pkgs: []string{"."}}},
	}.compiledFrom(filepath.Join(r.dir, "coredns"), "main.go")
}

func containerdPart(source, version string) part {
	const commands = containerdModule + "/cmd/"
	module := filepath.Join(source, "runtime")
	return part{
		name: "containerd", version: version, module: containerdModule,
		programs: []program{{
			pkgs: []string{commands + "containerd", commands + "containerd-shim-runc-v2", commands + "ctr"},
			tags: "no_btrfs no_devmapper no_zfs no_aufs",
			version: func(ctx context.Context, t toolchain) ([]string, error) {
				facts, err := t.module(ctx, module, containerdModule)
				if err != nil {
					return nil, err
				}
				return []string{containerdModule + "/version.Version=" + facts.Version, containerdModule + "/version.Package=" + containerdModule}, nil
			},
		}},
		project: releases.ContainerdRuntime, formerProject: releases.ContainerdWithGlibc,
		archived: func(string, string) map[string]string {
			return archivedIn("bin/", containerdPrograms...)
		},
	}.compiledFrom(module)
}

func networkPluginsPart(source, version string) part {
	return part{
		name: "cni-plugins", version: version, module: networkPluginsModule,
		programs: []program{networkPluginsProgram()},
		required: networkPlugins,
		project:  releases.CNI,
		archived: func(string, string) map[string]string { return archivedIn("", networkPlugins...) },
	}.compiledFrom(filepath.Join(source, "runtime"))
}

// networkPluginsProgram builds all plugins of the official release, which Multus and other Pod networks expect on nodes.
func networkPluginsProgram() (all program) {
	for _, plugin := range []string{
		"ipam/dhcp", "ipam/host-local", "ipam/static",
		"main/bridge", "main/dummy", "main/host-device", "main/ipvlan", "main/loopback", "main/macvlan", "main/ptp", "main/tap", "main/vlan",
		"meta/bandwidth", "meta/firewall", "meta/portmap", "meta/sbr", "meta/tuning", "meta/vrf",
	} {
		all.pkgs = append(all.pkgs, networkPluginsModule+"/plugins/"+plugin)
	}
	return all
}

// crictlPart is compiled or comes from the package, so that existing mirrors of releases stay sufficient.
func crictlPart(source string) (part, error) {
	version, err := requiredVersion(os.DirFS(source), "runtime/go.mod", criToolsModule)
	return part{
		name: "crictl", version: version, module: criToolsModule,
		programs: []program{{output: "crictl", pkgs: []string{criToolsModule + "/cmd/crictl"}, version: func(context.Context, toolchain) ([]string, error) {
			return []string{criToolsModule + "/pkg/version.Version=" + version}, nil
		}}},
	}.compiledFrom(filepath.Join(source, "runtime")), err
}

// runcPart returns the program that starts containers. Pods with the default seccomp profile need libseccomp
// in it, which is C.
func runcPart(source, version string) part {
	return part{
		name: "runc", version: version, module: runcModule, anyRelease: true, substitute: "the older runc of Debian",
		programs: []program{{output: "runc", pkgs: []string{runcModule}, tags: "seccomp urfave_cli_no_template godbus_no_tcp netgo osusergo", c: true}},
		project:  releases.RuncRuntime,
		archived: func(_, arch string) map[string]string { return map[string]string{"runc." + arch: "runc"} },
	}.compiledFrom(filepath.Join(source, "runtime", "runc"))
}

func pausePart(source string) part {
	return part{name: "pause", programs: []program{{output: "pause", pkgs: []string{"./pause"}}}}.compiledFrom(filepath.Join(source, "runtime"), "pause")
}

func imageStorePart(source string) part {
	return part{name: "imagestore", programs: []program{{output: imageStoreProgram, pkgs: []string{"./imagestore"}}}}.compiledFrom(filepath.Join(source, "runtime"), "imagestore")
}

func networkPart(source string) part {
	module := filepath.Join(source, "network")
	return part{name: "network", sources: []string{module}, programs: []program{{output: networkProgram, module: module, pkgs: []string{"."}}}}
}

func hostAgentPart(source string) part {
	// The module is among the others in the unpacked sources, and next to their folder in a checkout.
	module := filepath.Join(source, "nodeagent")
	if _, err := os.Stat(module); err != nil {
		module = filepath.Join(source, "..", "nodeagent")
	}
	return part{name: "host", sources: []string{module}, programs: []program{{output: hostAgentProgram, module: module, alone: true, pkgs: []string{"."}}}}
}

// archivedIn returns the paths of programs in a folder of an archive.
func archivedIn(folder string, names ...string) map[string]string {
	paths := map[string]string{}
	for _, name := range names {
		paths[folder+name] = name
	}
	return paths
}

// inputs returns the hash of everything that determines the compiled programs except the Go toolchain
// and the architecture. A newer toolchain alone does not make programs outdated, because that would
// compile Kubernetes again after every update of Go; go.mod requires the toolchain with needed fixes.
func (p part) inputs() (string, error) {
	hash := newContentHash("part/1")
	if p.module == kubernetesModule {
		hash.add("date", os.Getenv(sourceDateEpoch))
	}
	for _, path := range p.sources {
		if err := hash.addSources(path); err != nil {
			return "", err
		}
	}
	return hash.sum(), nil
}

// compile builds the programs and their links in dir.
func (p part) compile(ctx context.Context, o Options, t toolchain, dir string) (partRecord, error) {
	record := partRecord{Version: p.version, Origin: fromSource}
	var err error
	if record.Inputs, err = p.inputs(); err != nil {
		return partRecord{}, err
	}
	for _, program := range p.programs {
		if err := program.build(ctx, o, t, p.String(), dir); err != nil {
			return partRecord{}, err
		}
		record.Files = append(record.Files, program.files()...)
		if program.c {
			record.Libraries = compilerVersions(ctx)
		}
	}
	for target, names := range p.links {
		for _, name := range names {
			if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
				return partRecord{}, fmt.Errorf("link %s: %w", name, err)
			}
		}
		record.Files = append(record.Files, names...)
	}
	return record, nil
}
