// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

const (
	upstreamName = "upstream"
	// Only classes and Clusters have this label, so the manager's other controllers stay idle.
	filterLabel, filterValue = "cluster.x-k8s.io/watch-filter", "compare"
)

// upstreamServer is an API server with upstream's CRDs and core manager.
type upstreamServer struct {
	apiServer
	// port is that of the webhooks. It is free, because the test has a network namespace of its own.
	port       string
	runtimeSDK bool
	manager    *exec.Cmd
	ended      chan error
}

func (s *upstreamServer) start(ctx context.Context, folder string) error {
	authority, err := writeCertificate(filepath.Join(folder, "certificates"))
	if err != nil {
		return err
	}
	crds, err := s.readConfiguration("crd/bases/*.yaml", authority)
	if err != nil {
		return err
	}
	webhooks, err := s.readConfiguration("webhook/manifests.yaml", authority)
	if err != nil {
		return err
	}
	if err := s.apiServer.start(ctx, standalone.Options{Home: filepath.Join(folder, "home"), Objects: crds}); err != nil {
		return err
	}
	if err := install.Objects(ctx, s.config, webhooks); err != nil {
		return err
	}
	return s.startManager(ctx, folder)
}

func writeCertificate(folder string) (authority []byte, err error) {
	ca, err := credentials.NewWebhookAuthority("manager", 24*time.Hour, time.Now(), rand.Reader)
	if err != nil {
		return nil, err
	}
	serving, err := credentials.NewServingCertificate(ca, []string{"127.0.0.1"}, rand.Reader)
	if err != nil {
		return nil, err
	}
	return ca.Cert, errors.Join(os.MkdirAll(folder, 0o700),
		os.WriteFile(filepath.Join(folder, "tls.crt"), serving.Cert, 0o600), os.WriteFile(filepath.Join(folder, "tls.key"), serving.Key, 0o600))
}

// readConfiguration reads CRDs or webhook configurations from the module, and points them to the manager on loopback.
func (s *upstreamServer) readConfiguration(pattern string, authority []byte) ([]client.Object, error) {
	pattern = filepath.Join(os.Getenv(moduleVariable), "core/config", pattern)
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		return nil, fmt.Errorf("no file matches %s: set %s to the folder of the manager's module", pattern, moduleVariable)
	}
	var objects []client.Object
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			found := parse(document).(object)
			for _, webhook := range listAt(found, "/webhooks") {
				url := "https://127.0.0.1:" + s.port + textAt(webhook, "/clientConfig/service/path")
				set(webhook.(object), "/clientConfig", object{"url": url, "caBundle": authority})
				set(webhook.(object), "/timeoutSeconds", 30)
			}
			if slices.Contains(oldVersionKinds, textAt(found, "/spec/names/kind")) {
				target := object{"url": "https://127.0.0.1:" + s.port + "/convert", "caBundle": authority}
				set(found, "/spec/conversion", object{"strategy": "Webhook", "webhook": object{"conversionReviewVersions": []string{"v1"}, "clientConfig": target}})
			} else if versions := listAt(found, "/spec/versions"); versions != nil {
				set(found, "/spec/versions", []any{versions[indexOf(versions, "storage", true)]})
			}
			objects = append(objects, &unstructured.Unstructured{Object: found})
		}
	}
	return objects, nil
}

func (s *upstreamServer) startManager(ctx context.Context, folder string) error {
	log, err := os.Create(filepath.Join(folder, "manager.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	manager := exec.Command(os.Getenv(managerVariable), "--kubeconfig="+s.cluster.KubeconfigPath(),
		"--feature-gates=ClusterTopology=true,MachineTaintPropagation=true,RuntimeSDK="+strconv.FormatBool(s.runtimeSDK), "--watch-filter="+filterValue,
		"--webhook-port="+s.port, "--webhook-cert-dir="+filepath.Join(folder, "certificates"), "--health-addr=0", "--diagnostics-address=0",
		"--skip-crd-migration-phases=StorageVersionMigration,CleanupManagedFields", "--sync-period=24h", "--kube-api-qps=1000", "--kube-api-burst=1000", "--v=0")
	manager.Env, manager.Stdout, manager.Stderr = []string{"GOGC=400"}, log, log
	manager.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := manager.Start(); err != nil {
		return err
	}
	s.manager, s.ended = manager, make(chan error, 1)
	go func() { s.ended <- manager.Wait() }()
	return wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		if len(s.ended) > 0 {
			text, _ := os.ReadFile(log.Name())
			return false, fmt.Errorf("the manager has ended:\n%s", text)
		}
		connection, err := net.Dial("tcp", "127.0.0.1:"+s.port)
		return err == nil && connection.Close() == nil, nil
	})
}

func (s *upstreamServer) stop() error {
	if s.manager != nil {
		_ = s.manager.Process.Kill() // it may have ended
		<-s.ended
	}
	return s.apiServer.stop()
}

func (s *upstreamServer) newSide(namespace string) *side {
	return &side{name: upstreamName, client: s.client, namespace: namespace, written: map[string]object{}, settle: s.settle}
}

// settle waits until a reconcile of the Cluster that began after the last change has changed nothing.
func (s *upstreamServer) settle(ctx context.Context, on *side, in inputs) (state, error) {
	if err := s.waitForClass(ctx, in); err != nil {
		return state{}, err
	}
	if in.Cluster == nil {
		return on.read(ctx, in)
	}
	var last string
	for round, equal := 0, 0; round < maxRounds; round++ {
		if err := s.reconcile(ctx, in.Cluster); err != nil {
			return state{}, err
		}
		now, err := on.read(ctx, in)
		if err != nil {
			return state{}, err
		}
		changed, err := runControlPlane(ctx, s.client, now.objects[controlPlaneRole])
		if err != nil {
			return state{}, err
		}
		summary := toJSON([]any{now.reason, now.contents()})
		if equal++; changed || summary != last || isTemporary(now.refusal, in) || now.refusal == "" && !now.isAdopted() {
			last, equal = summary, 0
		}
		// An upgrade stays incomplete only if annotations defer it. More often, the manager's cache lacks the control plane's status.
		if equal > 0 && now.reason != "ClusterUpgrading" || equal > 4 {
			return now, nil
		}
	}
	return state{}, fmt.Errorf("the objects still change after %d reconciles", maxRounds)
}

// isTemporary recognizes failures of a busy machine, and of a reconcile that began before that of the class.
func isTemporary(failure string, in inputs) bool {
	return strings.Contains(failure, "deadline exceeded") || strings.Contains(failure, "failed calling webhook") ||
		strings.Contains(failure, "ClusterClass.status.observedGeneration must be") && !in.lacksTemplate()
}

// waitForClass waits until the manager has reconciled the class. Its webhooks and controllers share one cache.
func (s *upstreamServer) waitForClass(ctx context.Context, in inputs) error {
	return s.waitFor(ctx, in.Class, func(class object) bool {
		ready, generation := conditionOf(class, "VariablesReady"), get(class, "/metadata/generation")
		return get(ready, "/observedGeneration") == generation &&
			(get(class, "/status/observedGeneration") == generation || get(ready, "/status") != "True" || in.lacksTemplate())
	})
}

// reconcile waits for a reconcile of the Cluster. If its condition is current, it resets the condition's observed generation,
// which the next reconcile sets again as its last step.
func (s *upstreamServer) reconcile(ctx context.Context, input object) error {
	isCurrent := func(cluster object) bool {
		return get(conditionOf(cluster, reconciledCondition), "/observedGeneration") == get(cluster, "/metadata/generation")
	}
	for {
		cluster := &unstructured.Unstructured{Object: clone(input)}
		if err := s.client.Get(ctx, client.ObjectKeyFromObject(cluster), cluster); err != nil {
			return err
		}
		if !isCurrent(cluster.Object) {
			break
		}
		at := fmt.Sprint("/status/conditions/", indexOf(listAt(cluster.Object, "/status/conditions"), "type", reconciledCondition))
		patch := toJSON([]object{{"op": "test", "path": at + "/type", "value": reconciledCondition}, {"op": "remove", "path": at + "/observedGeneration"}})
		if err := s.client.Status().Patch(ctx, cluster, client.RawPatch(types.JSONPatchType, []byte(patch))); err == nil {
			break
		} else if !apierrors.IsInvalid(err) { // invalid: the condition has moved
			return err
		}
	}
	return s.waitFor(ctx, input, isCurrent)
}

// waitFor watches an object, beginning with its newest state.
func (s *upstreamServer) waitFor(ctx context.Context, input object, done func(object) bool) error {
	list := &unstructured.UnstructuredList{Object: object{"apiVersion": coreVersion, "kind": textAt(input, "/kind") + "List"}}
	var last object
	for ctx.Err() == nil {
		events, err := s.client.Watch(ctx, list, client.InNamespace(textAt(input, "/metadata/namespace")), client.MatchingFields{"metadata.name": textAt(input, "/metadata/name")})
		if err != nil {
			return err
		}
		for event := range events.ResultChan() {
			if found, ok := event.Object.(*unstructured.Unstructured); ok && event.Type != watch.Error {
				if last = found.Object; done(last) {
					events.Stop()
					return nil
				}
			}
		}
	}
	return fmt.Errorf("the manager has not reconciled the %s: %w; its conditions: %s", input["kind"], ctx.Err(), toJSON(get(last, "/status/conditions")))
}
