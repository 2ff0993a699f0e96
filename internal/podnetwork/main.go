// SPDX-License-Identifier: Apache-2.0

// Command slipway-network is the agent of Slipway's default pod network. It runs on each node of a
// workload cluster and owns the CNI configuration 10-slipway.conflist, the routes with protocol 83 in
// the kernel's main table, the VXLAN devices slipway-vx4 and slipway-vx6, and the nftables tables
// slipway-network, slipway-tunnel and slipway-policies. The reference CNI plugins connect the pods.
// The agent restores lost rules and routes of these plugins and of kube-proxy, and is not ready while Services or DNS fail on its node.
// With --encryption it owns the device slipway-wg, the table slipway-encryption and routing rules, and writes one annotation of its Node.
// A new node gets the CNI configuration only after it has reached another. With the right to, the agent keeps its Node's condition NetworkUnavailable.
//
// It needs the host's network, the capability NET_ADMIN, write access to the CNI configuration
// directory, and a service account that can get, list and watch nodes. With --network-policies it also
// reads NetworkPolicies, Pods and Namespaces. The container runtime's CNI results describe the Pods of its node.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
)

//go:embed version.txt
var versionFile string

// version is the tag of the agent's image.
var version = strings.TrimSpace(versionFile)

// options are the command-line options.
type options struct {
	nodeName      string
	confDir       string
	kubeletConfig string
	credentials   string
	healthAddress string
	verbose       bool

	enforce    bool
	resultsDir string
	runDir     string

	encryption encryptionOptions
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Getenv, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "slipway-network:", err)
		os.Exit(1)
	}
}

// parseOptions parses the command line. The node's name can also come from the environment (downward
// API).
func parseOptions(args []string, getenv func(string) string, out io.Writer) (options, error) {
	var o options
	showVersion := false
	f := flag.NewFlagSet("slipway-network", flag.ContinueOnError)
	f.SetOutput(out)
	f.StringVar(&o.nodeName, "node-name", getenv("NODE_NAME"), "name of this node's Node object (default: $NODE_NAME)")
	f.StringVar(&o.confDir, "cni-config-dir", "/etc/cni/net.d", "directory of the container runtime's CNI configuration")
	f.StringVar(&o.kubeletConfig, "kubelet-kubeconfig", "/etc/kubernetes/kubelet.conf", "kubeconfig with the address of the API server; nothing else in it is used; if empty, only the service address is used")
	f.StringVar(&o.credentials, "credentials-dir", "/var/run/secrets/kubernetes.io/serviceaccount", "directory with ca.crt and token")
	f.StringVar(&o.healthAddress, "health-address", "127.0.0.1:10283", "host:port for /healthz, /readyz and /metrics")
	f.BoolVar(&o.enforce, "network-policies", false, "enforce NetworkPolicies; without it, the agent removes their rules")
	f.StringVar(&o.resultsDir, "cni-results-dir", "/var/lib/cni/results", "directory in which the container runtime keeps the results of CNI plugins")
	f.StringVar(&o.runDir, "run-dir", "/run/slipway-network", "directory that a reboot empties; it must have the same path on the node")
	o.encryption.register(f)
	f.BoolVar(&o.verbose, "verbose", false, "log each reconcile")
	f.BoolVar(&showVersion, "version", false, "print the version and exit")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if showVersion {
		fmt.Fprintln(out, version)
		return o, flag.ErrHelp
	}
	if f.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	if o.nodeName == "" {
		return o, errors.New("the node's name is unknown: set NODE_NAME from the downward API (spec.nodeName) or use --node-name")
	}
	if info, err := os.Stat(o.confDir); err != nil || !info.IsDir() {
		return o, fmt.Errorf("CNI configuration directory %s is not a directory: mount the node's directory there or set --cni-config-dir", o.confDir)
	}
	return o, nil
}

// run runs the agent. It returns nil when ctx ends, or an error that retries cannot fix.
func run(ctx context.Context, args []string, getenv func(string) string, out io.Writer) error {
	if len(args) > 0 && args[0] == "kubelet-certificate" {
		return runKubeletCertificate(ctx, args[1:], getenv, out)
	}
	if len(args) > 0 && args[0] == "load-balancer" {
		return runLoadBalancer(ctx, args[1:], getenv, out)
	}
	o, err := parseOptions(args, getenv, out)
	if err != nil {
		return err
	}
	level := slog.LevelInfo
	if o.verbose {
		level = slog.LevelDebug
	}
	log := slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level}))
	klog.SetSlogLogger(log) // logs of client-go
	servers, err := apiServers(o.kubeletConfig, getenv)
	if err != nil {
		return err
	}
	client, err := apiClient(servers, o.credentials, log)
	if err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", o.healthAddress)
	if err != nil {
		return fmt.Errorf("serve health: %w; another agent may be running on this node; otherwise, change --health-address", err)
	}
	status := newHealth(time.Now)
	server := &http.Server{Handler: status.handler(), ReadHeaderTimeout: 5 * time.Second}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()

	log.Info("starting", "version", version, "node", o.nodeName, "server", servers[0].Host)
	trigger := newWakeup()
	store, controller := watchNodes(client, trigger.send)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go controller.RunWithContext(ctx)
	a := &agent{
		self: o.nodeName, confDir: o.confDir, resultsDir: o.resultsDir, log: log, health: status,
		nodes:      func() ([]node, []string) { return parseNodes(store) },
		encryption: encryptor{encryptionOptions: o.encryption, runDir: o.runDir, sizes: sizeProber{changed: trigger.send}},
	}
	if err := a.startEncryption(ctx, controller.HasSyncedChecker().Done()); err != nil {
		return err
	}
	if !cache.WaitForCacheSync(ctx.Done(), controller.HasSynced) {
		return nil // stopped before the API server responded
	}
	a.encryption.publish = startPublisher(ctx, client, log)
	a.reporter = startReporter(ctx, client, log)
	if a.policies, err = startEnforcer(ctx, o, client, store, log, trigger.send); err != nil {
		return err
	}
	return a.run(ctx, trigger)
}
