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
	// checksumAnnotation on the Pod template names the program by its SHA-256.
	checksumAnnotation = "slipway.dev/program"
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

// File is a program that runs on this machine.
type File struct {
	path, checksum string
	flags          []string
}

var (
	architectures = map[elf.Machine]string{
		elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64", elf.EM_ARM: "arm", elf.EM_386: "386", elf.EM_PPC64: "ppc64le", elf.EM_S390: "s390x", elf.EM_RISCV: "riscv64",
	}
	flagInHelp = regexp.MustCompile(`(?m)^\s+(?:-\w, )?--?([a-z][-a-z0-9]*)`)
)

// Inspect checks a program, and runs it with --help to learn its flags.
func Inspect(ctx context.Context, path string) (*File, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	checksum, err := checkFile(path)
	if err != nil {
		return nil, fmt.Errorf("--program: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, helpTimeout)
	defer cancel()
	help := exec.CommandContext(ctx, path, "--help")
	// A program that ignores the flag must find neither a cluster nor credentials.
	help.Env, help.WaitDelay = []string{"PATH=" + os.Getenv("PATH"), "KUBECONFIG=" + os.DevNull, "HOME=" + os.DevNull}, time.Second
	output, err := help.CombinedOutput()
	var exited *exec.ExitError // Go's package flag ends with an error after the help
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, fmt.Errorf("--program: %s --help does not end within %s; give the program of the provider's controllers", path, helpTimeout)
	case err != nil && !errors.As(err, &exited):
		return nil, fmt.Errorf("--program: %w", err)
	}
	file := &File{path: path, checksum: checksum}
	for _, match := range flagInHelp.FindAllSubmatch(output, -1) {
		file.flags = append(file.flags, string(match[1]))
	}
	return file, nil
}

// checkFile returns the checksum of an executable file for this machine.
func checkFile(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a file", path)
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
		return "", fmt.Errorf("%s is not a program for Linux; use a build for linux/%s", path, runtime.GOARCH)
	case architectures[binary.Machine] != runtime.GOARCH:
		found := architectures[binary.Machine]
		if found == "" {
			found = binary.Machine.String()
		}
		return "", fmt.Errorf("%s is built for %s, and this machine is %s; use a build for linux/%[3]s", path, found, runtime.GOARCH)
	}
	if info.Mode()&0o111 == 0 {
		return "", fmt.Errorf("%s is not executable; allow that with chmod +x", path)
	}
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// Ports are the ports of a program on this machine.
type Ports struct{ Webhook, Health int }

// Adapt changes a Deployment so that the program runs in place of its image, beside other providers.
func (f *File) Adapt(deployment *appsv1.Deployment, ports Ports, withWebhooks bool) error {
	pod := &deployment.Spec.Template.Spec
	if len(pod.InitContainers) > 0 {
		return fmt.Errorf("Deployment %s has init containers, which --program cannot replace; use a management cluster with nodes", deployment.Name)
	}
	// Further containers are proxies for metrics.
	pod.Containers = []corev1.Container{*Manager(pod)}
	container := &pod.Containers[0]
	metav1.SetMetaDataAnnotation(&deployment.Spec.Template.ObjectMeta, checksumAnnotation, f.checksum)
	deployment.Spec.Replicas, container.Ports = new(int32(1)), nil
	if withWebhooks {
		if !f.setFlag(container, strconv.Itoa(ports.Webhook), "webhook-port", "webhook-bind-port") {
			return fmt.Errorf("--program: %s --help shows no flag --webhook-port, and Deployment %s serves webhooks; give the program of the provider's controllers", f.path, deployment.Name)
		}
		if !slices.ContainsFunc(container.Args, func(argument string) bool { return strings.HasPrefix(argument, "--webhook-cert-dir") }) {
			f.setFlag(container, certificateFolder, "webhook-cert-dir")
		}
		container.Ports = append(container.Ports, corev1.ContainerPort{Name: webhookPortName, ContainerPort: int32(ports.Webhook)})
	}
	// One process runs, and a lease would delay its start after a crash.
	f.setFlag(container, "false", "leader-elect", "enable-leader-election")
	f.setFlag(container, "0", "diagnostics-address", "metrics-bind-address", "metrics-bind-addr", "metrics-addr")
	withHealth := f.setFlag(container, "127.0.0.1:"+strconv.Itoa(ports.Health), "health-addr", "health-probe-bind-address")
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
func (f *File) setFlag(container *corev1.Container, value string, names ...string) bool {
	i := slices.IndexFunc(names, func(name string) bool { return slices.Contains(f.flags, name) })
	if i >= 0 {
		container.Args = append(container.Args, "--"+names[i]+"="+value)
	}
	return i >= 0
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
