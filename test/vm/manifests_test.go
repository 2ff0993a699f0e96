// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"strings"
	"testing"
	"time"
)

// patience is the time for each step, under software emulation on a busy host.
const patience = 25 * time.Minute

// forEmulation adds the timeouts that emulation needs to the output of slipway create cluster.
func forEmulation(manifest string) string {
	const (
		timeouts = "timeouts: {controlPlaneComponentHealthCheckSeconds: 1200, kubeletHealthCheckSeconds: 1200, " +
			"kubernetesAPICallSeconds: 600, tlsBootstrapSeconds: 1200, discoverySeconds: 1200}"
		// A slow leader would lose its lease and exit.
		noElection = "{extraArgs: [{name: leader-elect, value: 'false'}]}"
	)
	var lines []string
	for line := range strings.Lines(manifest) {
		line = strings.TrimRight(line, "\n")
		key, _, _ := strings.Cut(strings.TrimSpace(line), ":")
		indent := line[:strings.Index(line, key)]
		lines = append(lines, line)
		switch key {
		case "customImage":
			lines = append(lines, indent+"bootstrapTimeout: "+patience.String())
		case "apiServer":
			lines = append(lines, indent+"  extraEnvs: [{name: GOGC, value: '400'}]")
		case "nodeRegistration":
			lines = append(lines[:len(lines)-1], indent+timeouts, line)
		case "clusterConfiguration":
			// With RSA, the API server's connections to etcd time out.
			lines = append(lines, indent+"  encryptionAlgorithm: ECDSA-P256", indent+"  controllerManager: "+noElection, indent+"  scheduler: "+noElection)
		}
	}
	return strings.Join(lines, "\n")
}

// podManifest runs programs of the node, because the node's images have no shell. Its arguments are the name, the image, and more files to print.
const podManifest = `apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  restartPolicy: Never
  containers:
  - name: resolve
    image: %s
    command: [/usr/bin/dash, -c, 'until getent ahostsv4 kubernetes; do sleep 5; done; cd /sys/fs/cgroup; grep -H . memory.max cpu.max %s']
    resources: {limits: {memory: 64Mi, cpu: 500m}}
    volumeMounts:
    - {name: usr, mountPath: /usr, readOnly: true}
    - {name: usr, mountPath: /lib, subPath: lib, readOnly: true}
    - {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}
  volumes:
  - {name: usr, hostPath: {path: /usr}}`

// expect checks that the output of a command contains all parts.
func expect(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Errorf("the output lacks %q", part)
		}
	}
}
