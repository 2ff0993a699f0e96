// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The words that must not show at the router.
const (
	podMarker     = "marker-for-a-pod"
	serviceMarker = "marker-for-a-service"
	// databaseMarker is in the first message of each connection to PostgreSQL.
	databaseMarker = "application_name"
)

// markerManifest has a Pod on each node that sends markers to each such Pod that it has ever known. UDP needs no handshake, so it leaves
// also when nothing comes back. The Pod remembers the addresses over a reboot, to send them before DNS works.
const markerManifest = `{apiVersion: v1, kind: Service, metadata: {name: marker}, spec: {selector: {app: marker}, ports: [{port: 9, protocol: UDP}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: markers}, spec: {selector: {app: marker}, clusterIP: None, publishNotReadyAddresses: true}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: marker}
spec:
  selector: {matchLabels: {app: marker}}
  template:
    metadata: {labels: {app: marker}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      volumes: [{name: state, emptyDir: {}}]
      containers:
      - name: marker
        image: %q
        workingDir: /state
        volumeMounts: [{name: state, mountPath: /state}]
        command:
        - bash
        - -c
        - |
          mkdir -p known reached www; echo ` + podMarker + ` >www/index.html; busybox httpd -p 8080 -h www
          while sleep 0.1; do
            for peer in known/*.*; do [ -e "$peer" ] && echo ` + podMarker + ` >/dev/udp/${peer#*/}/9; done
            echo ` + serviceMarker + ` >/dev/udp/$MARKER_SERVICE_HOST/9
          done 2>/dev/null &
          while sleep 1; do
            for peer in $(timeout 2 getent hosts markers.default.svc.cluster.local. | cut -d ' ' -f 1); do
              : >known/$peer
              timeout 2 busybox wget -q -O /dev/null http://$peer:8080/ && : >reached/$peer
            done
          done
`

func (s *soak) startCapture() {
	capture, err := s.network.Capture(s.t.Context(), podMarker, serviceMarker, databaseMarker)
	s.must(err)
	s.capture = capture
}

// startMarkers needs soakImage in the nodes.
func (s *soak) startMarkers() {
	s.startCapture()
	s.w.mustKubectl(s.t, fmt.Sprintf(markerManifest, soakImage.String()), "apply", "-f", "-")
}

// awaitMarkers returns when the marker's Pod on each node has reached all others anew.
func (s *soak) awaitMarkers() {
	emptied := map[string]bool{}
	eventually(s.t, hostTimeout, "the markers pass between all nodes", func() string {
		pods, nodes := &corev1.PodList{}, &corev1.NodeList{}
		if err := cmp.Or(s.w.api.List(s.t.Context(), nodes), s.w.api.List(s.t.Context(), pods, client.MatchingLabels{"app": "marker"})); err != nil {
			return err.Error()
		}
		if len(pods.Items) != len(nodes.Items) {
			return fmt.Sprintf("there are %d Pods on %d nodes", len(pods.Items), len(nodes.Items))
		}
		var problems []string
		for _, pod := range pods.Items {
			if pod.Status.PodIP == "" {
				return "Pod " + pod.Name + " has no address"
			}
			script := fmt.Sprintf("cd /var/lib/kubelet/pods/%s/volumes/*empty-dir/state/reached || exit; ", pod.UID)
			if !emptied[pod.Name] {
				script += "rm -f ./*; "
			}
			reached, err := s.w.exec(s.t, pod.Spec.NodeName, script+"ls")
			emptied[pod.Name] = emptied[pod.Name] || err == nil
			for _, peer := range pods.Items {
				if !slices.Contains(strings.Fields(reached), peer.Status.PodIP) {
					problems = append(problems, fmt.Sprintf("none from %s to %s at %s", pod.Spec.NodeName, peer.Spec.NodeName, peer.Status.PodIP))
				}
			}
		}
		return strings.Join(problems, ", ")
	})
}

// plainText describes the markers that the router has seen since the last call.
func (s *soak) plainText() (text string) {
	sightings, err := s.capture.Take(s.t.Context())
	s.must(err)
	for word, seen := range sightings {
		text += fmt.Sprintf("\n%s in %d packets\n  from %s\n  to   %s", word, seen.Packets, seen.First, seen.Last)
	}
	return text
}

func (s *soak) expectNoPlainText() {
	s.t.Helper()
	s.awaitMarkers()
	if text := s.plainText(); text != "" {
		s.t.Errorf("the router has seen plain text:%s", text)
	}
}
