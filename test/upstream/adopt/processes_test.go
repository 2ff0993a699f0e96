// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const ownDeployment = "slipway-controllers"

// process takes the place of the Pods of a Deployment.
type process struct {
	command *exec.Cmd
	ended   chan error
}

// runDeployments runs a process for each Deployment with replicas, until the test ends. It fails the test if Slipway's controllers and one of
// upstream's managers run at the same time.
func (s *server) runDeployments() {
	running, done := map[string]*process{}, make(chan struct{})
	go func() {
		defer close(done)
		for ctx := s.t.Context(); ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			if err := s.syncDeployments(ctx, running); err != nil && ctx.Err() == nil {
				s.t.Error(err)
				return
			}
		}
	}()
	s.t.Cleanup(func() {
		<-done
		kill(running)
		if s.t.Failed() {
			s.t.Logf("for the logs of the processes, run: test/upstream/adopt/run -artifacts")
		}
	})
}

func kill(running map[string]*process) {
	for _, p := range running {
		_ = p.command.Process.Kill() // it may have ended
		<-p.ended
	}
}

func (s *server) syncDeployments(ctx context.Context, running map[string]*process) error {
	deployments := &appsv1.DeploymentList{}
	if err := s.client.List(ctx, deployments); err != nil {
		return err
	}
	for _, d := range deployments.Items {
		p, wanted := running[d.Name], *d.Spec.Replicas > 0
		switch {
		case p == nil && wanted:
			started, err := s.start(ctx, &d)
			if err != nil {
				return err
			}
			running[d.Name] = started
		case p != nil && len(p.ended) > 0:
			delete(running, d.Name)
			if wanted {
				return fmt.Errorf("the process of %s has ended: %w", d.Name, <-p.ended)
			}
		case p != nil && !wanted && d.Status.ObservedGeneration < d.Generation:
			_ = p.command.Process.Signal(syscall.SIGTERM) // it may have ended
		}
		if running[ownDeployment] != nil && slices.ContainsFunc(managers, func(m manager) bool { return running[m.name()] != nil }) {
			return fmt.Errorf("%s runs together with a manager of upstream", ownDeployment)
		}
		before := d.DeepCopy()
		d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation}
		if running[d.Name] != nil {
			d.Status.Replicas, d.Status.ReadyReplicas, d.Status.AvailableReplicas = 1, 1, 1
		}
		if d.Status.Replicas != before.Status.Replicas || d.Generation != before.Status.ObservedGeneration {
			if err := s.client.Status().Patch(ctx, &d, client.MergeFrom(before)); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
	}
	return nil
}

// start runs the program that the image names, with the container's arguments.
func (s *server) start(ctx context.Context, d *appsv1.Deployment) (*process, error) {
	container := d.Spec.Template.Spec.Containers[0]
	program, _, _ := strings.Cut(container.Image, ":")
	if program == "slipway" {
		program = os.Getenv(programVariable)
	} else {
		program = filepath.Join(os.Getenv(managersVariable), program)
	}
	command := s.command(program, container.Args...)
	if d.Name == ownDeployment {
		kubeconfig, err := s.accountKubeconfig(ctx, d)
		if err != nil {
			return nil, err
		}
		// No proxy maps the port of the Service to that of the container.
		command.Args = append(command.Args, "--conversion-bind-address=:443", "--kubeconfig="+kubeconfig)
	}
	log, err := os.OpenFile(filepath.Join(s.folder, d.Name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &process{command, make(chan error, 1)}
	go func() { p.ended <- command.Wait() }()
	return p, nil
}

// accountKubeconfig writes a kubeconfig with the rights of a Deployment's Pods.
func (s *server) accountKubeconfig(ctx context.Context, d *appsv1.Deployment) (string, error) {
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: d.Namespace, Name: d.Spec.Template.Spec.ServiceAccountName}}
	token := &authenticationv1.TokenRequest{}
	if err := s.client.SubResource("token").Create(ctx, account, token); err != nil {
		return "", err
	}
	config, err := clientcmd.LoadFromFile(s.kubeconfig)
	if err != nil {
		return "", err
	}
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo] = &clientcmdapi.AuthInfo{Token: token.Status.Token}
	path := filepath.Join(s.folder, d.Name+".kubeconfig")
	return path, clientcmd.WriteToFile(*config, path)
}
