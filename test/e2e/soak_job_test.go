// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/slipway-project/slipway/test/testhosts"
)

// dumpManifest has a Job that one lost Pod ends for good. It dumps the database into its claim, and runs until it finds a file there.
const dumpManifest = `{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: dump}, spec: {
  podSelector: {matchLabels: {app: db}}, ingress: [{from: [{podSelector: {matchLabels: {app: dump}}}]}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: %[1]s}
spec:
  backoffLimit: 0
  template:
    metadata: {labels: {app: dump}}
    spec:
      restartPolicy: Never
      securityContext: {runAsUser: 65534, runAsGroup: 65534}
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]
      containers:
      - name: dump
        image: %[2]q
        volumeMounts: [{name: data, mountPath: /data}]
        command:
        - sh
        - -ec
        - |
          until /usr/lib/postgresql/15/bin/pg_dump 'postgres://postgres@db?connect_timeout=2&gssencmode=disable&sslmode=disable' >/data/%[1]s.new
          do sleep 1; done
          mv /data/%[1]s.new /data/%[1]s.sql
          until [ -e /data/%[1]s.end ]; do sleep 0.3; done
          busybox grep 'dump complete' /data/%[1]s.sql
          rm /data/%[1]s.sql /data/%[1]s.end
`

// soakJob is a Job on the claim of the database; nil is none.
type soakJob struct {
	s    *soak
	name string
	host *testhosts.Host
	// files is the path of its files on the host, without their extensions.
	files    string
	released bool
}

// startJob returns when the Job has written its dump.
func (s *soak) startJob() *soakJob {
	node, folder := s.w.placeOf(s.t, shopClaim)
	name := fmt.Sprint("dump-", time.Now().Unix())
	job := &soakJob{s: s, name: name, host: s.hosts[node], files: folder + "/" + name}
	s.w.mustKubectl(s.t, fmt.Sprintf(dumpManifest, name, soakImage.String()), "apply", "-f", "-")
	eventually(s.t, reportTimeout, "Job "+name+" has written its dump", func() string {
		if _, err := job.host.Run(s.t.Context(), "test -e "+job.files+".sql"); err != nil {
			return job.describe()
		}
		return ""
	})
	return job
}

func (j *soakJob) isHeld() bool { return j != nil && !j.released }

// release lets the Job end.
func (j *soakJob) release() {
	if j.isHeld() {
		j.s.on(j.host, "touch "+j.files+".end")
		j.released = true
	}
}

// expectComplete also removes the Job.
func (j *soakJob) expectComplete() {
	if j == nil {
		return
	}
	s := j.s
	eventually(s.t, reportTimeout, "Job "+j.name+" is complete", func() string {
		job := &batchv1.Job{}
		switch err := s.w.api.Get(s.t.Context(), keyOf(j.name), job); {
		case err != nil:
			return err.Error()
		case job.Status.Failed > 0:
			s.t.Fatalf("Job %s has failed: %+v\n%s", j.name, job.Status, j.describe())
		case job.Status.Succeeded == 0:
			return j.describe()
		}
		return ""
	})
	s.w.mustKubectl(s.t, "", "delete", "job/"+j.name, "networkpolicy/dump")
}

func (j *soakJob) describe() string {
	return fmt.Sprintf("%s\n%s", j.s.w.kubectl("", "get", "pods", "-l", "job-name="+j.name, "-o", "wide"),
		j.s.w.kubectl("", "logs", "-l", "job-name="+j.name, "--tail=5"))
}
