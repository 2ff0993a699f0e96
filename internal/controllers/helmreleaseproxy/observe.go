// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	readTimeout = 10 * time.Second
	// connectTime is how long a release keeps its status while a new process connects.
	connectTime = time.Minute
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now     time.Time
	Release *helmv1.HelmReleaseProxy
	// Cluster is nil if the namespace of the release has none with that name.
	Cluster *clusterv1.Cluster
	// Charts are the HelmChartProxies of the namespace, and Others the other releases on the Cluster.
	Charts map[string]*helmv1.HelmChartProxy
	Others []*helmv1.HelmReleaseProxy
	Job    *charts.Job
	// Connecting is true for a short time before the first answer of the cluster. Unreachable explains why State is nil.
	Connecting  bool
	Unreachable string
	// State is the newest revision at the recorded place; nil if it was not read.
	State *helm.Release
	// Request contains secrets. It has the chart and the values only if State differs from the spec.
	Request helm.Request `json:"-"`
	// ContentDigest identifies the archive and the further values in Request. ContentProblem explains why they are missing.
	ContentDigest, ContentProblem string
	// Outdated names the dependencies whose last edit has not reached the Cluster. It is read together with the content.
	Outdated []string
}

type observer struct {
	jobs      charts.Jobs
	revisions helm.Client
}

func (o observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, release := Snapshot{Now: reader.Now()}, &helmv1.HelmReleaseProxy{}
	if err := reader.Get(ctx, key, release); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	// The job is read first, so that State is never older than its end.
	s.Release, s.Job = release, o.jobs.Job(plan.RefTo(charts.ReleaseKind, release))
	if err := observeObjects(ctx, reader, &s); err != nil {
		return s, err
	}
	record, invalid := charts.RecordOf(release)
	paused, _ := s.paused()
	clusterIsUsable := !s.clusterGone() && initialized(s.Cluster) && !restore.ReplacesData(s.Cluster)
	if paused || invalid != nil || !clusterIsUsable {
		return s, nil
	}
	get := func(key engine.Key, into plan.Object) error { return reader.APIReader().Get(ctx, key, into) }
	target := helm.Target{Namespace: record.Namespace, Name: record.Name}
	if err := o.observeState(ctx, reader, &s, &target); err != nil {
		s.Unreachable = err.Error()
	}
	// Without a digest in the spec, the mark depends on the current content.
	needsContent := s.State != nil && release.DeletionTimestamp == nil &&
		(!s.deployed() || record.Place != charts.PlaceOf(release) || s.followsContent())
	if needsContent {
		var err error
		if s.Request, s.ContentDigest, err = charts.NewRequest(release, get); err != nil {
			s.ContentProblem = err.Error()
		}
		for _, other := range s.Others {
			if chart := s.Charts[charts.ChartOf(other)]; chart != nil && needs(release, other) && charts.Outdated(other, chart, get) {
				s.Outdated = append(s.Outdated, chart.Name)
			}
		}
	}
	s.Request.Values = release.Spec.Values // errors of an uninstallation hide all others
	s.Request.Target, s.Request.Source.Namespace, s.Request.Options = target, release.Namespace, release.Spec.Options
	return s, nil
}

func observeObjects(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	// A stale label or selector must neither uninstall a release nor leave one behind.
	var from client.Reader = reader
	if s.Release.DeletionTimestamp != nil {
		from = reader.APIReader()
	}
	key, cluster := clusterKey(s.Release), &clusterv1.Cluster{}
	if cmp.Or(s.Release.Spec.ClusterRef.Namespace, key.Namespace) != key.Namespace || key.Name == "" {
		return nil
	}
	if err := from.Get(ctx, key, cluster); err != nil {
		return client.IgnoreNotFound(err)
	}
	all, releases, here := &helmv1.HelmChartProxyList{}, &helmv1.HelmReleaseProxyList{}, client.InNamespace(key.Namespace)
	err := errors.Join(from.List(ctx, all, here, client.UnsafeDisableDeepCopy),
		reader.List(ctx, releases, here, indexes.ForCluster(key.Name), client.UnsafeDisableDeepCopy))
	if err != nil {
		return fmt.Errorf("list charts and releases: %w", err)
	}
	s.Cluster, s.Charts = cluster, map[string]*helmv1.HelmChartProxy{}
	for i := range all.Items {
		s.Charts[all.Items[i].Name] = &all.Items[i]
	}
	for i := range releases.Items {
		if other := &releases.Items[i]; other.Name != s.Release.Name && clusterKey(other) == key {
			s.Others = append(s.Others, other)
		}
	}
	slices.SortFunc(s.Others, compareAge)
	return nil
}

// observeState adds the kubeconfig to the target. It asks only a connected cluster, so that silent ones occupy no workers.
func (o observer) observeState(ctx context.Context, reader engine.Reader, s *Snapshot, target *helm.Target) error {
	key := clusterKey(s.Release)
	if probe := reader.Workloads().Probe(key); !probe.Connected {
		s.Connecting = probe.LastSuccess.IsZero() && s.Now.Sub(probe.Since) < connectTime
		return errors.New(cmp.Or(probe.Err, "not connected yet"))
	}
	secret := &corev1.Secret{}
	if err := reader.APIReader().Get(ctx, engine.Key{Namespace: key.Namespace, Name: credentials.KubeconfigSecretName(key.Name)}, secret); err != nil {
		return fmt.Errorf("read the kubeconfig: %w", err)
	}
	target.Kubeconfig = engine.Route(ctx, reader.Workloads(), key, secret.Data[credentials.KubeconfigKey])
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	state, err := o.revisions.State(ctx, *target)
	if err == nil {
		s.State = &state
	}
	return err
}
