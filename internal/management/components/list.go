// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components/program"
)

// Health is the state of a provider.
type Health string

// A provider is Starting until it is Ready, unless something shows that it has Failed.
const (
	BuiltInHealth Health = "BuiltIn"
	Ready         Health = "Ready"
	Starting      Health = "Starting"
	Failed        Health = "Failed"
)

// Provider describes an installed provider.
type Provider struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
	Version   string `json:"version"`
	Contract  string `json:"contract,omitempty"`
	Health    Health `json:"health"`
	// Message explains the health, and Output has the last words of a process that has ended.
	Message string `json:"message,omitempty"`
	Output  string `json:"output,omitempty"`

	programMissing bool
}

// expiryWarning is within renewBefore, so that the advised command renews the certificates.
const expiryWarning = 90 * 24 * time.Hour

// List returns the providers in the inventory, also the ones that clusterctl has installed.
func List(ctx context.Context, c client.Client, now time.Time) ([]Provider, error) {
	entries, err := readInventory(ctx, c)
	if err != nil {
		return nil, err
	}
	crds, err := listMetadata(ctx, c, schema.GroupKind{Group: apiextensionsv1.GroupName, Kind: crdKind}, "", client.HasLabels{clusterv1.ProviderNameLabel})
	if err != nil {
		return nil, err
	}
	all := []Provider{}
	for _, e := range entries {
		p := Provider{Name: e.GetName(), Namespace: e.GetNamespace(), Version: e.version(), Health: BuiltInHealth}
		var own []metav1.Object
		for i := range crds {
			if crds[i].Labels[clusterv1.ProviderNameLabel] == p.Name {
				own = append(own, &crds[i])
			}
		}
		var unsupported error
		p.Contract, unsupported = contractOf(own)
		switch expires, _ := time.Parse(time.RFC3339, e.GetAnnotations()[expiryAnnotation]); {
		case e.has(builtInAnnotation):
		case e.has(unfinishedAnnotation):
			p.Health, p.Message = Failed, "its installation was interrupted or has failed; repeat the command"
		case unsupported != nil:
			p.Health, p.Message = Failed, "it "+unsupported.Error()
		default:
			if err := p.ReadHealth(ctx, c); err != nil {
				return nil, err
			}
			if p.programMissing {
				p.Message += "; to install it again, set the provider's variables on the machine of slipway up, and run (with --program FILE for a build of your own): " +
					e.upgradeCommand()
			}
			if p.Message == "" && !expires.IsZero() && expires.Sub(now) < expiryWarning {
				p.Message = "its certificates expire on " + expires.Format(time.DateOnly) + "; slipway provider upgrade renews them"
			}
		}
		all = append(all, p)
	}
	return all, nil
}

// ReadHealth sets Health, Message and Output from the provider's Deployments and Pods.
func (p *Provider) ReadHealth(ctx context.Context, reader client.Reader) error {
	deployments, err := deploymentsOf(ctx, reader, p.Namespace, p.Name)
	if err != nil {
		return err
	}
	p.Health, p.Message, p.Output = Ready, "", ""
	if len(deployments) == 0 {
		p.Health, p.Message = Failed, "it has no Deployment; install it again"
	}
	for _, d := range deployments {
		current := d.Status.ObservedGeneration >= d.Generation
		problem := deploymentProblem(&d)
		if current && problem == "" && d.Status.UpdatedReplicas >= d.Status.Replicas {
			continue
		}
		p.Health, p.Message = Starting, cmp.Or(problem, "Deployment "+d.Name+" is being updated")
		switch failure := findCondition(&d, appsv1.DeploymentReplicaFailure); {
		case !current:
			p.Message = "Deployment " + d.Name + " is being updated"
		case failure != nil && failure.Status == corev1.ConditionTrue:
			p.Health, p.Output, p.programMissing = Failed, failure.Message, failure.Reason == program.ProgramMissing
			return nil
		case !program.IsProgram(&d):
			if err := p.readPods(ctx, reader, &d); err != nil || p.Health == Failed {
				return err
			}
		}
	}
	return nil
}

// deploymentProblem is empty if the Deployment has an available replica. It contains no output of the process, because
// all users with clusters of the provider see it.
func deploymentProblem(d *appsv1.Deployment) string {
	switch available := findCondition(d, appsv1.DeploymentAvailable); {
	case d.Spec.Replicas != nil && *d.Spec.Replicas == 0:
		return "Deployment " + d.Namespace + "/" + d.Name + " is scaled to 0"
	case d.Status.AvailableReplicas > 0:
		return ""
	case program.IsSecondary(d) && available != nil:
		return "Deployment " + d.Name + ": " + available.Message
	case program.IsProgram(d) && available != nil:
		return available.Message
	default:
		return "no Pod of Deployment " + d.Namespace + "/" + d.Name + " is ready"
	}
}

func findCondition(d *appsv1.Deployment, conditionType appsv1.DeploymentConditionType) *appsv1.DeploymentCondition {
	if i := slices.IndexFunc(d.Status.Conditions, func(c appsv1.DeploymentCondition) bool { return c.Type == conditionType }); i >= 0 {
		return &d.Status.Conditions[i]
	}
	return nil
}

// failedWaits are reasons of waiting containers that need a user.
var failedWaits = []string{"CrashLoopBackOff", "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "CreateContainerConfigError", "RunContainerError"}

func (p *Provider) readPods(ctx context.Context, reader client.Reader, d *appsv1.Deployment) error {
	selector, err := metav1.LabelSelectorAsSelector(d.Spec.Selector)
	pods := &corev1.PodList{}
	if err == nil {
		err = reader.List(ctx, pods, client.InNamespace(d.Namespace), client.MatchingLabelsSelector{Selector: selector})
	}
	if err != nil {
		return fmt.Errorf("list the Pods of %s: %w", p.Name, err)
	}
	// After an upgrade, only the newest Pod shows whether the new version runs.
	live := slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
	if len(live) == 0 {
		return nil
	}
	pod := slices.MaxFunc(live, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse {
			p.Message = "Pod " + pod.Name + " is not scheduled: " + condition.Message
		}
	}
	for _, container := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		waiting, ended := container.State.Waiting, cmp.Or(container.State.Terminated, container.LastTerminationState.Terminated)
		cannotStart := waiting != nil && slices.Contains(failedWaits, waiting.Reason)
		keepsCrashing := !container.Ready && container.RestartCount >= program.CrashesUntilFailed
		if cannotStart || keepsCrashing {
			p.Health, p.Message = Failed, fmt.Sprintf("container %s of Pod %s/%s does not run", container.Name, pod.Namespace, pod.Name)
			if ended != nil {
				p.Message, p.Output = fmt.Sprintf("%s: exit code %d", p.Message, ended.ExitCode), strings.TrimSpace(ended.Message)
			} else if waiting != nil {
				p.Message, p.Output = p.Message+": "+waiting.Reason, waiting.Message
			}
			if strings.Contains(p.Output, "exec format error") || strings.Contains(p.Output, "no match for platform") {
				p.Message += "; its image is for another architecture than node " + pod.Spec.NodeName
			}
		}
	}
	return nil
}
