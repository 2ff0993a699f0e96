// SPDX-License-Identifier: Apache-2.0

package program

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

// CrashesUntilFailed is the number of restarts after which a provider that is not ready counts as failed. One crash can be
// a race with its own CRDs.
const CrashesUntilFailed = 2

const (
	probeTimeout = 2 * time.Second
	// probeInterval applies while the process is ready, and unreadyAfter is the time for which its probes must fail.
	probeInterval = 2 * time.Second
	unreadyAfter  = 3 * time.Second
	// stableAfter is how long a process must run before it is ready, so that one that crashes at its start never is.
	stableAfter = 2 * time.Second
	// silentAfter is how long a new process may leave its probes unanswered before it counts as failed.
	silentAfter     = 20 * time.Second
	refreshInterval = 30 * time.Second
)

// worker runs the programs of one Deployment.
type worker struct {
	*Runner
	provider, name string

	download, initialization task

	process *supervisor.Program
	// uid and template are the ones that the files and the process were made for.
	uid      types.UID
	template corev1.PodTemplateSpec
	// refreshed and tokenIssued have no monotonic reading, which would stop while the machine sleeps.
	refreshed, tokenIssued time.Time
	probed, ready, alive   time.Time
	probeProblem           string
	restartsWhenReady      int
}

// health is the state of a process for the status of its Deployment.
type health struct {
	// reason is empty if the process is ready.
	reason, message string
	failed          bool
	output          string
}

func (w *worker) run(ctx context.Context) {
	defer w.stop(ctx)
	for tick := time.Tick(interval); ; {
		deployment := w.deploymentOf(w.name)
		if deployment == nil {
			return
		}
		step, cancel := context.WithTimeout(ctx, time.Minute)
		if err := w.report(step, deployment, w.sync(step, deployment)); err != nil && ctx.Err() == nil {
			w.Log.V(1).Info("cannot report the state of a provider", "provider", w.name, "cause", err.Error())
		}
		cancel()
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

func (w *worker) root() string {
	return filepath.Join(w.Store.folder(w.provider), filesFolder+strings.TrimPrefix(w.name, w.provider))
}

// stop also removes the credentials of the process.
func (w *worker) stop(ctx context.Context) {
	if w.uid == "" {
		return
	}
	w.download.reset()
	w.initialization.reset()
	var err error
	if w.process != nil {
		err = w.process.Stop(context.WithoutCancel(ctx))
	}
	if err := cmp.Or(err, os.RemoveAll(w.root())); err != nil {
		w.Log.Error(err, "cannot stop a provider", "provider", w.name)
	}
	*w = worker{Runner: w.Runner, provider: w.provider, name: w.name}
}

func (w *worker) sync(ctx context.Context, deployment *appsv1.Deployment) health {
	off := deployment.Spec.Replicas != nil && *deployment.Spec.Replicas == 0
	var paths []string
	keys := keysOf(deployment)
	for _, key := range keys {
		paths = append(paths, w.Store.find(w.provider, key))
	}
	missing := slices.Index(paths, "")
	lost := missing >= 0 && w.process != nil && !w.process.State().Running
	if off || lost || w.uid != deployment.UID || !reflect.DeepEqual(w.template, deployment.Spec.Template) {
		w.stop(ctx)
	}
	switch {
	case off:
		return health{reason: "ScaledToZero", message: "its Deployment is scaled to 0"}
	case w.Store.folder(w.provider) == "":
		return health{reason: ProgramMissing, failed: true, message: "its name is invalid"}
	case w.uid == "":
		w.uid, w.template = deployment.UID, *deployment.Spec.Template.DeepCopy()
	}
	if missing >= 0 && w.process == nil {
		return w.fetch(ctx, keys[missing])
	}
	w.download.reset()
	runner, root := w.Runner, w.root()
	if !w.initialization.poll(ctx, func(ctx context.Context) error { return runner.initialize(ctx, deployment, root, paths) }) {
		if err := w.initialization.failure; err != nil {
			return health{reason: "StartFailed", message: "its program cannot be started", failed: true, output: err.Error()}
		}
		return health{reason: "Starting", message: "its program is starting"}
	}
	if err := w.start(ctx, pod{client: w.Client, deployment: deployment, root: root}, paths[0]); err != nil && w.process == nil {
		return health{reason: "StartFailed", message: "its program cannot be started", failed: true, output: err.Error()}
	} else if err != nil && ctx.Err() == nil {
		w.Log.Error(err, "cannot update the files of a provider", "provider", w.name)
	}
	return w.check(ctx, deployment)
}

// start starts the process, or refreshes the files of the running one if that is due.
func (w *worker) start(ctx context.Context, p pod, path string) error {
	now := time.Now().Round(0)
	if w.process != nil && now.Sub(w.refreshed).Abs() < refreshInterval {
		return nil
	}
	w.refreshed = now
	if now.Sub(w.tokenIssued).Abs() > tokenLifetime/4 {
		if err := p.writeCredentials(ctx, w.Config); err != nil {
			return err
		}
		w.tokenIssued = now
	}
	if err := p.writeVolumes(ctx); err != nil || w.process != nil {
		return err
	}
	arguments, environment, err := p.command(ctx)
	if err != nil {
		return err
	}
	w.process, err = w.Start(supervisor.ProgramOptions{Name: w.name, Path: path, Dir: p.root, Arguments: arguments, Environment: environment})
	return err
}

func (w *worker) check(ctx context.Context, deployment *appsv1.Deployment) health {
	state := w.process.State()
	crashing := state.Restarts-w.restartsWhenReady >= CrashesUntilFailed || state.Since.IsZero() && state.LastExit != ""
	if state.Running && (w.ready.Before(state.Since) || w.probeProblem != "" || time.Since(w.probed) >= probeInterval) {
		w.probe(ctx, deployment, state)
	}
	lastLines := strings.Join(append(state.LastLines, "log: "+state.Log), "\n")
	wasReady := state.Running && w.ready.After(state.Since)
	patience := silentAfter
	if probe := Manager(&deployment.Spec.Template.Spec).ReadinessProbe; probe != nil {
		patience += time.Duration(probe.InitialDelaySeconds) * time.Second
	}
	switch {
	case wasReady && (w.probeProblem == "" || time.Since(w.ready) < probeInterval+unreadyAfter):
		w.restartsWhenReady = state.Restarts
		return health{}
	case wasReady || state.Running && time.Since(state.Since) > patience:
		return health{reason: "NotAnswering", message: "its program runs, but " + w.probeProblem, failed: true, output: "log: " + state.Log}
	case state.LastExit != "":
		return health{reason: "ProgramEnded", message: "its program has ended (" + state.LastExit + ") and is restarted", failed: crashing, output: lastLines}
	default:
		return health{reason: "Starting", message: "its program is starting"}
	}
}

// probe checks the readiness and the webhooks, and restarts a process whose liveness probe fails, as a kubelet would.
func (w *worker) probe(ctx context.Context, deployment *appsv1.Deployment, state supervisor.ProgramState) {
	container, port := Manager(&deployment.Spec.Template.Spec), portOf(deployment, healthPortName)
	w.probed, w.probeProblem = time.Now(), ""
	if webhooks := portOf(deployment, webhookPortName); webhooks != 0 && !handshakes(ctx, webhooks) {
		w.probeProblem = "its webhooks do not answer on port " + strconv.Itoa(webhooks)
	} else if !passes(ctx, container.ReadinessProbe, port) {
		w.probeProblem = "its readiness probe fails"
	} else if time.Since(state.Since) >= stableAfter {
		w.ready, w.alive = time.Now(), time.Now()
	}
	liveness := container.LivenessProbe
	if w.probeProblem == "" || liveness == nil || passes(ctx, liveness, port) {
		w.alive = time.Now()
		return
	}
	started := state.Since.Add(time.Duration(liveness.InitialDelaySeconds) * time.Second)
	if time.Since(slices.MaxFunc([]time.Time{w.alive, started}, time.Time.Compare)) > time.Duration(liveness.PeriodSeconds)*time.Duration(liveness.FailureThreshold)*time.Second {
		w.Log.Error(nil, "the liveness probe of a provider fails, so it is restarted", "provider", w.name)
		w.process.Kill()
	}
}

func handshakes(ctx context.Context, port int) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// Nothing is sent. The API server verifies the certificate.
	connection, err := (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(ctx, "tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err == nil {
		_ = connection.Close()
	}
	return err == nil
}

var probeClient = &http.Client{
	Timeout: probeTimeout, Transport: &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func passes(ctx context.Context, probe *corev1.Probe, port int) bool {
	if probe == nil || probe.HTTPGet == nil || port == 0 {
		return true
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/%s", port, strings.TrimPrefix(probe.HTTPGet.Path, "/")), nil)
	if err != nil {
		return false
	}
	response, err := probeClient.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode < http.StatusBadRequest
}

// report writes the status that Kubernetes' controller of Deployments would write, if it differs.
func (w *worker) report(ctx context.Context, deployment *appsv1.Deployment, h health) error {
	status := appsv1.DeploymentStatus{ObservedGeneration: deployment.Generation}
	if w.process != nil {
		status.Replicas, status.UpdatedReplicas = 1, 1
	}
	if h.reason == "" {
		status.ReadyReplicas, status.AvailableReplicas = 1, 1
		status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentAvailable, Status: corev1.ConditionTrue, Reason: "ProgramReady"}}
	} else {
		status.UnavailableReplicas = status.Replicas
		status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentAvailable, Status: corev1.ConditionFalse, Reason: h.reason, Message: h.message}}
	}
	if h.failed {
		status.Conditions = append(status.Conditions, appsv1.DeploymentCondition{
			Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Reason: h.reason, Message: strings.ToValidUTF8(h.output, ""),
		})
	}
	for i := range status.Conditions {
		condition := &status.Conditions[i]
		condition.LastTransitionTime = metav1.Now()
		for _, before := range deployment.Status.Conditions {
			if before.Type == condition.Type && before.Status == condition.Status {
				condition.LastTransitionTime = before.LastTransitionTime
			}
		}
	}
	if reflect.DeepEqual(status, deployment.Status) {
		return nil
	}
	updated := deployment.DeepCopy()
	updated.Status = status
	return client.IgnoreNotFound(w.Client.Status().Update(ctx, updated))
}
