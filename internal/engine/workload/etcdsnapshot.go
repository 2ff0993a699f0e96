// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/slipway-project/slipway/internal/engine"
)

// snapshotStartTimeout allows for a member that is being defragmented.
const snapshotStartTimeout = time.Minute

// EtcdSnapshot calls use with the stream of a snapshot from the member on a Node, and the version of its format, which is empty before etcd
// 3.6. The error is errors.ErrUnsupported if the member offers no snapshots.
//
// The stream has a connection of its own: it would delay health checks on the shared one, and their failure closes that connection.
func (c *Connections) EtcdSnapshot(ctx context.Context, cluster engine.Key, node string, use func(stream io.Reader, version string) error) error {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return err
	}
	link.etcd.snapshots.Add(1)
	defer link.etcd.snapshots.Add(-1)
	dialing, cancel := context.WithTimeout(ctx, link.etcd.timing.etcdDialTimeout)
	defer cancel()
	member, err := link.etcd.dial(dialing, node)
	if err != nil {
		return errors.New(portErrorMessage(err, node, etcdPod(node), etcdPort))
	}
	defer member.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	starting := time.AfterFunc(snapshotStartTimeout, stop)
	response, err := member.SnapshotWithVersion(ctx)
	switch inTime := starting.Stop(); {
	case status.Code(err) == codes.Unimplemented:
		return errors.ErrUnsupported
	case err != nil && !inTime:
		return link.etcd.callError(context.DeadlineExceeded, node)
	case err != nil:
		return fmt.Errorf("the member sends no snapshot: %w", err)
	}
	defer response.Snapshot.Close()
	return use(response.Snapshot, response.Version)
}
