// SPDX-License-Identifier: Apache-2.0

package volumes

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
		_ = json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&report)
		if report.Ended {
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
		serve(ctx, connection, routes)
		abort(fmt.Errorf("the connection to Machine %s was lost; check that it runs", node.Name))
	}})
	switch report := result.Load(); {
	case report != nil && report.Problem == "":
		return *report, nil
	case report != nil:
		return none, agentError{report.Reason, fmt.Errorf("Machine %s: %s", node.Name, report.Problem)}
	}
	return none, cmp.Or(context.Cause(ctx), fmt.Errorf("Machine %s: %w", node.Name, cmp.Or(err, io.ErrUnexpectedEOF)))
}

// agentError is a problem that the agent has reported.
type agentError struct {
	reason protocol.VolumeReason
	error
}

// reasonOf returns the agent's reason for an error, which may be nil.
func reasonOf(err error) protocol.VolumeReason {
	reported, _ := errors.AsType[agentError](err)
	return reported.reason
}

// serve returns when the connection is closed, or has been silent for 40 seconds.
func serve(ctx context.Context, connection net.Conn, handler http.Handler) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	server := &http.Server{
		Handler: handler, Protocols: &http.Protocols{}, ErrorLog: log.New(io.Discard, "", 0), BaseContext: func(net.Listener) context.Context { return ctx },
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: 16, MaxReceiveBufferPerConnection: 3 << 20, SendPingTimeout: 10 * time.Second, PingTimeout: 30 * time.Second,
		},
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				cancel()
			}
		},
	}
	server.Protocols.SetUnencryptedHTTP2(true)
	_ = server.Serve(&onlyConnection{Conn: connection, done: ctx.Done()}) // it ends with net.ErrClosed
}

// onlyConnection is a listener.
type onlyConnection struct {
	net.Conn
	done     <-chan struct{}
	accepted bool
}

func (o *onlyConnection) Accept() (net.Conn, error) {
	if o.accepted {
		<-o.done
		return nil, net.ErrClosed
	}
	o.accepted = true
	return o.Conn, nil
}

func (o *onlyConnection) Addr() net.Addr { return o.LocalAddr() }

func (j *job) serveRestic(w http.ResponseWriter, r *http.Request) {
	architecture := r.PathValue("architecture")
	known, _ := j.programs.Load(architecture)
	if known == nil || r.Method == http.MethodGet { // the cache may have changed
		path, err := j.FindRestic(r.Context(), architecture, func() { j.setCompiling(true) })
		j.setCompiling(false)
		sum := sha256.New()
		if err == nil {
			err = copyFile(sum, path)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		known = [2]string{hex.EncodeToString(sum.Sum(nil)), path}
		j.programs.Store(architecture, known)
	}
	w.Header().Set("ETag", known.([2]string)[0])
	if r.Method == http.MethodGet {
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
