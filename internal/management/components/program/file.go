// SPDX-License-Identifier: Apache-2.0

package program

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const (
	// ManagerName is the container of a provider by the contract.
	ManagerName = "manager"
	// checksumAnnotation on the Pod template names the programs in the data directory: that of the container, and after commas those of the
	// init containers.
	checksumAnnotation = "slipway.dev/program"
	// secondaryName replaces the name of the container in the further Deployments of a provider.
	secondaryName = "secondary"
	// Names of the container's ports.
	webhookPortName, healthPortName = "webhook-server", "healthz"
	// certificateFolder is controller-runtime's default.
	certificateFolder = "/tmp/k8s-webhook-server/serving-certs"
	helpTimeout       = 30 * time.Second
)

// Manager returns the container with the provider's controllers. The Pod must have a container.
func Manager(pod *corev1.PodSpec) *corev1.Container {
	return &pod.Containers[max(0, slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == ManagerName }))]
}

// IsProgram reports whether a program replaces the image of a Deployment.
func IsProgram(deployment *appsv1.Deployment) bool {
	return deployment.Spec.Template.Annotations[checksumAnnotation] != ""
}

// IsSecondary reports whether a program runs beside the one with the provider's controllers.
func IsSecondary(deployment *appsv1.Deployment) bool {
	return IsProgram(deployment) && Manager(&deployment.Spec.Template.Spec).Name == secondaryName
}

// Containers returns the containers that get a program: the main one, and then the init containers. Further containers are proxies for metrics.
func Containers(deployment *appsv1.Deployment) []*corev1.Container {
	pod := &deployment.Spec.Template.Spec
	all := []*corev1.Container{Manager(pod)}
	for i := range pod.InitContainers {
		all = append(all, &pod.InitContainers[i])
	}
	return all
}

// keysOf returns a key for each of Containers; empty for one that a user has added.
func keysOf(deployment *appsv1.Deployment) []string {
	keys := make([]string, len(Containers(deployment)))
	copy(keys, strings.Split(deployment.Spec.Template.Annotations[checksumAnnotation], ","))
	return keys
}

// Check refuses a Deployment that programs cannot replace.
func Check(deployment *appsv1.Deployment) error {
	for _, container := range deployment.Spec.Template.Spec.InitContainers {
		if container.RestartPolicy != nil {
			return fmt.Errorf("Deployment %s has the sidecar %s, which slipway up cannot run; use a management cluster with nodes", deployment.Name, container.Name)
		}
		if volume := movedVolume(&deployment.Spec.Template.Spec, container); volume != "" {
			return fmt.Errorf("Deployment %s mounts volume %s at two paths, which slipway up cannot link; use a management cluster with nodes", deployment.Name, volume)
		}
	}
	return nil
}

// movedVolume returns an emptyDir that an init container shares with the main one at another path. Programs share folders by their paths.
func movedVolume(pod *corev1.PodSpec, init corev1.Container) string {
	for _, own := range init.VolumeMounts {
		isEmpty := slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == own.Name && v.EmptyDir != nil })
		if isEmpty && slices.ContainsFunc(Manager(pod).VolumeMounts, func(m corev1.VolumeMount) bool {
			return m.Name == own.Name && filepath.Clean(m.MountPath) != filepath.Clean(own.MountPath)
		}) {
			return own.Name
		}
	}
	return ""
}

// File is a program that runs on this machine.
type File struct {
	// Origin is nil for a file of the user.
	Origin *Origin
	// key is the name in the store, for a file of the user its SHA-256. name is for messages.
	path, key, name string
	// download is the temporary folder of path, if any.
	download string
}

// Key is the same for equal programs.
func (f *File) Key() string { return f.key }

var (
	architectures = map[elf.Machine]string{
		elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64", elf.EM_ARM: "arm", elf.EM_386: "386", elf.EM_PPC64: "ppc64le", elf.EM_S390: "s390x", elf.EM_RISCV: "riscv64",
	}
	flagInHelp = regexp.MustCompile(`(?m)^\s+(?:-\w, )?--?([a-z][-a-z0-9]*)`)
)

// Open checks a program of the user.
func Open(path string) (*File, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	checksum, err := checkFile(path, path)
	if err != nil {
		return nil, fmt.Errorf("--program: %w", err)
	}
	return &File{path: path, key: checksum, name: "--program: " + path}, nil
}

// flagNames are the flags of a program.
type flagNames []string

// readFlags runs the program with --help after the arguments of its command.
func (f *File) readFlags(ctx context.Context, arguments ...string) (flagNames, error) {
	ctx, cancel := context.WithTimeout(ctx, helpTimeout)
	defer cancel()
	help := exec.CommandContext(ctx, f.path, append(slices.Clone(arguments), "--help")...)
	// A program that ignores the flag must find neither a cluster nor credentials.
	help.Env, help.WaitDelay = []string{"PATH=" + os.Getenv("PATH"), "KUBECONFIG=" + os.DevNull, "HOME=" + os.DevNull}, time.Second
	output, err := help.CombinedOutput()
	var exited *exec.ExitError // Go's package flag ends with an error after the help
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, fmt.Errorf("%s does not end within %s of --help; give the program of the provider's controllers", f.name, helpTimeout)
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s needs a loader or an interpreter that this machine lacks; give a static build with --program", f.name)
	case err != nil && !errors.As(err, &exited):
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}
	var flags flagNames
	for _, match := range flagInHelp.FindAllSubmatch(output, -1) {
		flags = append(flags, string(match[1]))
	}
	return flags, nil
}

// checkFile returns the checksum of an executable file for this machine.
func checkFile(path, name string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a file", name)
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	start := make([]byte, 2)
	_, _ = file.ReadAt(start, 0) // a shorter file is no script
	switch binary, err := elf.NewFile(file); {
	case bytes.Equal(start, []byte("#!")):
	case err != nil:
		return "", fmt.Errorf("%s is not a program for Linux; use a build for linux/%s", name, runtime.GOARCH)
	case architectures[binary.Machine] != runtime.GOARCH:
		found := architectures[binary.Machine]
		if found == "" {
			found = binary.Machine.String()
		}
		return "", fmt.Errorf("%s is built for %s, and this machine is %s; use a build for linux/%[3]s", name, found, runtime.GOARCH)
	}
	if info.Mode()&0o111 == 0 {
		return "", fmt.Errorf("%s is not executable; allow that with chmod +x", name)
	}
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// Ports are the ports of a program on this machine.
type Ports struct{ Webhook, Health int }

// Process describes the programs of a Deployment.
type Process struct {
	// Files has a program for each of Containers.
	Files        []*File
	Ports        Ports
	WithWebhooks bool
	// Secondary is true except for the Deployment with the provider's controllers.
	Secondary bool
}

// Adapt changes a Deployment so that programs run in place of its images, beside other providers. It runs the main one with --help.
func Adapt(ctx context.Context, deployment *appsv1.Deployment, process Process) error {
	pod, ports := &deployment.Spec.Template.Spec, process.Ports
	pod.Containers = []corev1.Container{*Manager(pod)}
	container := &pod.Containers[0]
	if process.Secondary {
		container.Name = secondaryName
	}
	flags, err := process.Files[0].readFlags(ctx, container.Command[min(1, len(container.Command)):]...)
	if err != nil {
		return err
	}
	var keys []string
	for _, file := range process.Files {
		keys = append(keys, file.key)
	}
	metav1.SetMetaDataAnnotation(&deployment.Spec.Template.ObjectMeta, checksumAnnotation, strings.Join(keys, ","))
	deployment.Spec.Replicas, container.Ports = new(int32(1)), nil
	if process.WithWebhooks {
		if !flags.setFlag(container, strconv.Itoa(ports.Webhook), "webhook-port", "webhook-bind-port") {
			return fmt.Errorf("%s shows no flag --webhook-port in its help, and Deployment %s serves webhooks; "+
				"give the program of the provider's controllers, or use a management cluster with nodes", process.Files[0].name, deployment.Name)
		}
		if !slices.ContainsFunc(container.Args, func(argument string) bool { return strings.HasPrefix(argument, "--webhook-cert-dir") }) {
			flags.setFlag(container, certificateFolder, "webhook-cert-dir")
		}
		container.Ports = append(container.Ports, corev1.ContainerPort{Name: webhookPortName, ContainerPort: int32(ports.Webhook)})
	}
	// One process runs, and a lease would delay its start after a crash.
	flags.setFlag(container, "false", "leader-elect", "enable-leader-election")
	flags.setFlag(container, "0", "diagnostics-address", "metrics-bind-address", "metrics-bind-addr", "metrics-addr")
	withHealth := flags.setFlag(container, "127.0.0.1:"+strconv.Itoa(ports.Health), "health-addr", "health-probe-bind-address")
	if withHealth {
		container.Ports = append(container.Ports, corev1.ContainerPort{Name: healthPortName, ContainerPort: int32(ports.Health)})
	}
	container.StartupProbe = nil
	for _, probe := range []**corev1.Probe{&container.ReadinessProbe, &container.LivenessProbe} {
		if *probe != nil && (*probe).HTTPGet != nil && withHealth {
			(*probe).HTTPGet = &corev1.HTTPGetAction{Path: (*probe).HTTPGet.Path, Port: intstr.FromString(healthPortName)}
		} else {
			*probe = nil
		}
	}
	return nil
}

// setFlag sets the first of these flags that the program has. Of two equal flags, Go programs use the last.
func (f flagNames) setFlag(container *corev1.Container, value string, names ...string) bool {
	i := slices.IndexFunc(names, func(name string) bool { return slices.Contains(f, name) })
	if i >= 0 {
		container.Args = append(container.Args, "--"+names[i]+"="+value)
	}
	return i >= 0
}

// HasWebhookPort reports whether a published Deployment declares the usual port of webhooks.
func HasWebhookPort(deployment *appsv1.Deployment) bool {
	return portOf(deployment, webhookPortName) != 0
}

// portOf returns 0 if the container has no such port.
func portOf(deployment *appsv1.Deployment, name string) int {
	for _, port := range Manager(&deployment.Spec.Template.Spec).Ports {
		if port.Name == name {
			return int(port.ContainerPort)
		}
	}
	return 0
}
