// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// watch returns a check that the application has served since this call, with the same containers, and has all its rows. As for a
// probe, a timeout counts only as a gap.
func (s shop) watch(t *testing.T) func(*testing.T) {
	t.Helper()
	began, before := time.Now(), s.containers(t)
	return func(t *testing.T) {
		t.Helper()
		s.expectRows(t)
		if after := s.containers(t); !slices.Equal(before, after) {
			t.Errorf("the containers were\n%s\nand are\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
		}
		writes := s.client.since(began)
		outage, failed := s.client.figures(began)
		logf(t, "%d of %d writes have failed; the longest gap is %.1f s", failed, len(writes), outage.Seconds())
		if outage > stalledFor {
			t.Errorf("no write has succeeded for %s", outage.Round(time.Second))
		}
		refused := slices.DeleteFunc(writes, func(w soakWrite) bool {
			return w.problem == "" || strings.Contains(strings.ToLower(w.problem), "timeout")
		})
		if len(refused) > 0 {
			t.Errorf("%d writes were refused, the first at %s: %s", len(refused), refused[0].at.Format(time.StampMilli), refused[0].problem)
		}
	}
}

// containers waits until all Pods of the namespace are ready, and describes each container so that a restart changes its line.
func (s shop) containers(t *testing.T) (lines []string) {
	t.Helper()
	s.mustKubectl(t, "", "wait", "pods", "--all", "--for=condition=Ready", "--timeout=2m")
	pods := &corev1.PodList{}
	if err := s.api.List(t.Context(), pods, client.InNamespace("default")); err != nil {
		t.Fatal(err)
	}
	for _, pod := range pods.Items {
		for _, container := range pod.Status.ContainerStatuses {
			lines = append(lines, fmt.Sprintf("%s %s %s, %d restarts", pod.Name, pod.UID, container.ContainerID, container.RestartCount))
		}
	}
	return lines
}
