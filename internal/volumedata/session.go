// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// session is one command of an agent, to which the controllers serve HTTP over its input and output. So a machine needs no route to a store,
// and gets none of its credentials.
type session struct {
	protocol.VolumeJob
	repositories []*repository
	// onReport and address may be nil. The agent starts while address waits.
	onReport func(protocol.VolumeReport)
	address  func() string
}

// machine refuses one of another cluster, which an edited record could name.
func (j *job) machine(ctx context.Context, name string) (*clusterv1.Machine, error) {
	machine := &clusterv1.Machine{}
	err := j.Objects.Get(ctx, client.ObjectKey{Namespace: j.Owner.Namespace, Name: name}, machine)
	if err == nil && machine.Spec.ClusterName != j.Spec.ClusterName {
		err = errors.New("it belongs to another Cluster")
	}
	return machine, err
}

func (j *job) connect(ctx context.Context, name string) (node access.Node, _ error) {
	machine, err := j.machine(ctx, name)
	if err == nil {
		node, err = j.Operator.Machines.Connect(ctx, machine)
	}
	if err != nil {
		return node, fmt.Errorf("Machine %s: %w", name, err)
	}
	node.Name = name
	return node, nil
}

func (j *job) runOn(ctx context.Context, machine string, s session) (protocol.VolumeReport, error) {
	node, err := j.connect(ctx, machine)
	if err != nil {
		return protocol.VolumeReport{}, err
	}
	return j.run(ctx, node, s)
}

func (j *job) run(ctx context.Context, node access.Node, s session) (none protocol.VolumeReport, _ error) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	var result atomic.Pointer[protocol.VolumeReport]
	routes := http.NewServeMux()
	routes.HandleFunc(protocol.JobPath, func(w http.ResponseWriter, _ *http.Request) {
		work := s.VolumeJob
		if s.address != nil {
			work.Address = s.address()
		}
		if ctx.Err() == nil {
			_ = json.NewEncoder(w).Encode(work)
		}
	})
	routes.HandleFunc(protocol.ResticPath+"{architecture}", j.serveRestic)
	routes.HandleFunc(protocol.ReportPath, func(_ http.ResponseWriter, r *http.Request) {
		var report protocol.VolumeReport
		if _ = json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&report); report.Ended {
			result.Store(&report)
		} else if s.onReport != nil {
			s.onReport(report)
		}
	})
	for i, served := range s.repositories {
		prefix := fmt.Sprint(protocol.RepositoryPath, i, "/")
		routes.Handle(prefix, http.StripPrefix(prefix, served.handler(abort)))
	}
	err := j.Agent.Run(ctx, node, access.Call{Args: []string{"volume"}, Talk: func(connection net.Conn) {
		defer context.AfterFunc(ctx, func() { _ = connection.Close() })()
		server := &http2.Server{MaxConcurrentStreams: 16, MaxUploadBufferPerConnection: 8 << 20, ReadIdleTimeout: 10 * time.Second, PingTimeout: 30 * time.Second}
		server.ServeConn(connection, &http2.ServeConnOpts{Context: ctx, Handler: routes, BaseConfig: &http.Server{ErrorLog: log.New(io.Discard, "", 0)}})
		abort(fmt.Errorf("the connection to Machine %s was lost; check that it runs", node.Name))
	}})
	switch report := result.Load(); {
	case report != nil && report.Problem == "":
		return *report, nil
	case report != nil:
		return none, fmt.Errorf("Machine %s: %s", node.Name, report.Problem)
	}
	return none, cmp.Or(context.Cause(ctx), fmt.Errorf("Machine %s: %w", node.Name, cmp.Or(err, io.ErrUnexpectedEOF)))
}

func (o *Operator) serveRestic(w http.ResponseWriter, r *http.Request) {
	architecture := r.PathValue("architecture")
	known, _ := o.programs.Load(architecture)
	if known == nil || r.Method == http.MethodGet { // the cache may have changed
		path, err := o.FindRestic(r.Context(), architecture)
		sum := sha256.New()
		if err == nil {
			err = copyFile(sum, path)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		known = [2]string{hex.EncodeToString(sum.Sum(nil)), path}
		o.programs.Store(architecture, known)
	}
	if w.Header().Set("ETag", known.([2]string)[0]); r.Method == http.MethodGet {
		_ = copyFile(w, known.([2]string)[1]) // the agent compares the sum
	}
}

func copyFile(to io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(to, file)
	return err
}
