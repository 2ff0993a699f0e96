// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"net"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/webui"
)

type uiFlags struct {
	target                 targetFlags
	port                   int
	allowWrites, noBrowser bool
}

func (t *tool) uiCommand() *cobra.Command {
	var flags uiFlags
	command := &cobra.Command{
		Use:   "ui",
		Short: "Open the web UI, a dashboard with all clusters, their problems, and plans of changes",
		Long: `Serve a page on this machine's loopback address until Ctrl-C, and open it in the browser. It works with the
rights of the kubeconfig, and changes no cluster without --allow-writes. Each printed link works once.

It shows all namespaces. If you may not list all, it shows the namespaces of your contexts in the kubeconfig.`,
		Example: `  slipway ui
  slipway ui --allow-writes -n team-a

  # on a server, after: ssh -L 8800:127.0.0.1:8800 SERVER
  slipway ui --port 8800 --no-browser`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error { return t.servePage(command.Context(), flags) },
	}
	flags.target.addFlags(command)
	flags.target.namespaceFlag.Usage, flags.target.namespaceFlag.DefValue = "show only this namespace", ""
	f := command.Flags()
	f.IntVar(&flags.port, "port", 0, "port on 127.0.0.1 (default: a free one)")
	f.BoolVar(&flags.allowWrites, "allow-writes", false, "allow the page to apply plans, and to pause and delete clusters")
	f.BoolVar(&flags.noBrowser, "no-browser", false, "only print the link")
	return command
}

func (t *tool) servePage(ctx context.Context, flags uiFlags) error {
	if flags.port < 0 || flags.port > 65535 {
		return operations.UsageErrorf("--port must be from 1 to 65535, not %d", flags.port)
	}
	server, err := t.newPageServer(ctx, flags)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", flags.port))
	if err != nil {
		return fmt.Errorf("listen on port %d: %s; choose another --port, or omit it", flags.port, operations.InnermostText(err))
	}
	mode, first := "read-only", true
	if flags.allowWrites {
		mode = "can apply plans"
	}
	fmt.Fprintf(t.err, "The page for %s (%s) runs until Ctrl-C. This link works once:\n", server.Session.Server, mode)
	server.ShowLink = func(link string) {
		if !first {
			fmt.Fprintln(t.err, "A browser has used the link. For another browser:")
		} else if !flags.noBrowser {
			go func() { _ = platform.OpenBrowser(link) }() // the link is printed too
		}
		first = false
		fmt.Fprintln(t.out, link)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go server.Fleet.Run(ctx)
	webui.SetMediaTypes()
	return server.Serve(ctx, listener)
}

func (t *tool) newPageServer(ctx context.Context, flags uiFlags) (*webui.Server, error) {
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return nil, err
	}
	if err := m.checkInstalled(); err != nil {
		return nil, err
	}
	options := fleet.Options{Namespaces: []string{m.namespace}, ManagementID: m.id, Now: t.now}
	options.StartControllers = func(ctx context.Context) string { return t.startControllers(ctx, m, flags.target) }
	options.Client, err = client.NewWithWatch(m.config, client.Options{Scheme: m.client.Scheme(), Mapper: m.client.RESTMapper()})
	if err == nil && flags.target.namespaceFlag.Changed {
		err = creation.CheckNamespace(ctx, m.client, m.namespace)
	} else if err == nil {
		options.Namespaces, err = fleet.ReadableNamespaces(ctx, m.client, append(options.Namespaces, m.ownNamespaces...))
	}
	if err != nil {
		return nil, err
	}
	session := webui.Session{Server: m.config.Host, Namespace: m.namespace, AllowWrites: flags.allowWrites, Versions: catalog.PinnedVersions()}
	if options.Namespaces[0] != metav1.NamespaceAll {
		session.Namespaces = options.Namespaces
	}
	planner := t.newPlanner(m, planFlags{target: flags.target, fieldManager: "kubectl", timeout: defaultPlanTimeout})
	watched := fleet.New(options)
	planner.Index = watched
	return &webui.Server{Session: session, Fleet: watched, Planner: planner}, nil
}
