// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// extraKey is the key of the user's extra information that has the shard and the assignment of a write. It is
// the only information that admission gets with every write, including a delete.
const extraKey = "slipway-shard"

// staleWriteMessage starts the response to a write with an outdated assignment. Processes of older versions look for this
// text: it must not change.
const staleWriteMessage = "slipway: another process looks after this cluster now"

// TableName returns the name of the ConfigMap in kube-system that has the assignments.
func TableName(name string) string { return name + "-shards" }

// Fence adds the assignment of a reconcile to each of its writes, and sends no writes to shards that this
// process has lost. Pass it to rest.Config.Wrap.
func Fence(next http.RoundTripper) http.RoundTripper { return fencingTransport{next} }

type fencingTransport struct{ next http.RoundTripper }

func (f fencingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	owned, ok := request.Context().Value(ownedShardKey{}).(*ownedShard)
	if !ok || request.Method == http.MethodGet || request.Method == http.MethodHead {
		return f.next.RoundTrip(request)
	}
	if !owned.mayWrite() {
		if request.Body != nil {
			_ = request.Body.Close() // required of a RoundTripper; nothing was read
		}
		return nil, errNotOwned
	}
	ctx := request.Context()
	if !owned.probe && ctx.Err() == nil {
		// The server may still store a write whose client has left. So a cancelled reconcile waits for the answer, and keeps its shard until then.
		sent, abandon := context.WithCancel(context.WithoutCancel(ctx))
		defer abandon()
		stop := context.AfterFunc(ctx, func() { time.AfterFunc(memberTimeout-renewDeadline, abandon) })
		defer stop()
		ctx = sent
	}
	fenced := request.Clone(ctx)
	if fenced.Header.Get(authenticationv1.ImpersonateUserHeader) == "" {
		fenced.Header.Set(authenticationv1.ImpersonateUserHeader, owned.manager.user.Username)
		for _, group := range owned.manager.user.Groups {
			fenced.Header.Add(authenticationv1.ImpersonateGroupHeader, group)
		}
	}
	header := authenticationv1.ImpersonateUserExtraHeaderPrefix + extraKey
	fenced.Header.Add(header, strconv.Itoa(owned.shard))
	fenced.Header.Add(header, owned.assignment.String())
	response, err := f.next.RoundTrip(fenced)
	if err != nil {
		return response, err
	}
	body, err := io.ReadAll(response.Body)
	_ = response.Body.Close() // ReadAll returns the error
	if err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	if response.StatusCode == http.StatusForbidden && foreign.AdmissionPolicy(string(body)) == owned.manager.options.Name {
		owned.onStaleWrite()
	}
	return response, nil
}

// readUser reads the identity of this process at the API server. Fenced writes impersonate it.
func (m *Manager) readUser(ctx context.Context) error {
	review := &authenticationv1.SelfSubjectReview{}
	if err := m.options.Client.Create(ctx, review); err != nil {
		return fmt.Errorf("read the user of this process: %w", err)
	}
	m.user = review.Status.UserInfo
	// The server adds these groups itself.
	m.user.Groups = slices.DeleteFunc(m.user.Groups, func(group string) bool {
		return group == "system:authenticated" || strings.HasPrefix(group, "system:serviceaccounts")
	})
	return nil
}

// probe sends a dry-run write with an assignment.
func (m *Manager) probe(ctx context.Context, shard int, assignment Assignment) error {
	probing := context.WithValue(ctx, ownedShardKey{}, &ownedShard{manager: m, shard: shard, assignment: assignment, probe: true})
	try := func() error {
		table := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: TableName(m.options.Name)}}
		return m.options.Client.Patch(probing, table, client.RawPatch(types.MergePatchType, []byte("{}")), client.DryRunAll)
	}
	err := try()
	if !apierrors.IsNotFound(err) {
		return err
	}
	if _, _, err := m.readTable(ctx); err != nil {
		return err
	}
	return try()
}

// fenceTimeout limits the wait until the API server uses a new policy or table.
const fenceTimeout = 15 * time.Second

// fenceError reports that the API server does not reject stale writes.
type fenceError struct{ error }

func (e fenceError) Unwrap() error { return e.error }

// checkFence makes sure that the API server rejects writes with an invalid assignment. It retries until the
// server answers or the context ends.
func (m *Manager) checkFence(ctx context.Context) error {
	for {
		err := poll(ctx, fenceTimeout, func(ctx context.Context) error {
			if err := m.readUser(ctx); err != nil {
				return err
			}
			return m.checkStaleWritesRejected(ctx)
		})
		if err == nil || ctx.Err() != nil || errors.As(err, new(fenceError)) {
			return err
		}
		m.options.Log.Error(err, "cannot share the clusters with other processes yet; retrying")
	}
}

func (m *Manager) checkStaleWritesRejected(ctx context.Context) error {
	const install = "as an administrator, run: slipway controllers --install --share"
	err := m.probe(ctx, 0, Assignment{Holder: "nobody"})
	switch {
	case err == nil:
		return fenceError{fmt.Errorf("cannot share the clusters, because the server does not reject the writes of a process that has lost them: "+
			"ValidatingAdmissionPolicy %s or its binding is missing or was changed; %s", m.options.Name, install)}
	case foreign.ForbiddenByPolicy(err) == m.options.Name:
		return nil
	case apierrors.IsForbidden(err):
		return fenceError{fmt.Errorf("cannot share the clusters, because %s has no permission to impersonate itself, which adds the shard to its writes; "+
			"for the user and the service account of the controllers, %s: %w", m.user.Username, install, err)}
	default:
		return fmt.Errorf("check whether the server rejects stale writes: %w", err)
	}
}

// waitForFence waits until the API server uses the table with an assignment. It then rejects the writes of
// previous owners.
func (m *Manager) waitForFence(ctx context.Context, shard int, assignment Assignment) error {
	if err := m.checkStaleWritesRejected(ctx); err != nil {
		return err
	}
	return poll(ctx, syncTimeout, func(ctx context.Context) error {
		if err := m.probe(ctx, shard, assignment); err != nil {
			return fmt.Errorf("wait until the server uses the new assignments of shards: %w", err)
		}
		return nil
	})
}

// poll retries until there is no error. After the time limit it returns the last one.
func poll(ctx context.Context, limit time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		err := try(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, context.Cause(ctx))
		case <-time.After(pause):
		}
	}
}
