// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	volumedata "github.com/slipway-project/slipway/internal/data/volumes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/test/eventually"
)

// agentCommand makes the test program the agent of a machine.
const agentCommand = "volume"

// realAgents are the program's operator, agent and restic, on machines that are folders.
type realAgents struct {
	*volumedata.Operator
	bench *volumeBench
	root  string
	// ended has the ends of the jobs in the time of the bench.
	ended map[plan.Ref]time.Time
}

func (b *volumeBench) connectRealAgents() *realAgents {
	b.Helper()
	if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
		b.Skip("the agent needs root for the mounts of restic; set SLIPWAY_TEST_NETNS=1")
	}
	a := &realAgents{bench: b, root: b.TempDir(), ended: map[plan.Ref]time.Time{}}
	a.Operator = (&volumedata.Operator{Objects: b.management, Workloads: b, Machines: a, FindRestic: nodeimage.FindRestic}).Start(b.Context())
	b.connect(a)
	return a
}

func (a *realAgents) folderOf(volume *corev1.PersistentVolume) string {
	return filepath.Join(a.root, volumes.HostOf(volume), volumes.FolderOf(volume))
}

// Connect implements access.Provider.
func (a *realAgents) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	root := filepath.Join(a.root, machine.Name)
	return access.Node{Address: "127.0.0.1", Stream: func(_ context.Context, _ []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		agent := exec.Command(os.Args[0], agentCommand)
		agent.Env, agent.Stdout = []string{"SLIPWAY_ROOT=" + root}, stdout
		input, err := agent.StdinPipe() // with Stdin, Run would wait for the end of the input
		if err != nil {
			return nil, 0, err
		}
		go func() {
			_, _ = io.Copy(input, stdin)
			_ = input.Close()
		}()
		return nil, 0, agent.Run()
	}}, os.MkdirAll(filepath.Join(root, filepath.Dir(protocol.Program)), 0o700)
}

// Operate waits for the job, because an API in memory allows one user at a time.
func (a *realAgents) Operate(ctx context.Context, operation plan.Operation) error {
	owner, err := operation.Target(), a.Operator.Operate(ctx, operation)
	eventually.True(a.bench.T, "the end of the job", func() bool { return !a.Operator.Job(owner).Running })
	a.ended[owner] = a.bench.now
	return err
}

func (a *realAgents) Job(owner plan.Ref) volumetasks.Job {
	job := a.Operator.Job(owner)
	job.Ended, job.Took = a.ended[owner], time.Second
	return job
}
