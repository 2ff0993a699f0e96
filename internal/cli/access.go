// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/access"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) accessCommand() *cobra.Command {
	return commandGroup("access", "Give teammates and autoscalers limited rights (RBAC) in the management cluster",
		"  slipway access grant alice --edit team-a --output-file alice.kubeconfig", t.accessGrantCommand(), t.accessListCommand(), t.accessRevokeCommand(),
		t.accessAutoscalerCommand(), t.accessCredentialCommand())
}

type grantFlags struct {
	request            access.Request
	home, server, file string
}

func (t *tool) accessGrantCommand() *cobra.Command {
	var flags grantFlags
	command := &cobra.Command{
		Use:   "grant NAME",
		Short: "Create a kubeconfig with rights in some namespaces",
		Long: `Create a user of the management cluster of slipway up, and print its kubeconfig or write it to a file.

With --view, the user reads the clusters and classes of a namespace, but no Secrets, and is a viewer inside these
clusters with slipway get kubeconfig --personal. With --admin, the user is an administrator inside them. With
--edit, the user also creates, changes and deletes clusters, and reads their Secrets. Machines in containers are
privileged, so --admin and --edit make the user root on this machine, unless slipway up runs with --disable=docker.

For a user on another machine, start the management cluster with slipway up --listen-address.`,
		Example: `  slipway access grant alice --edit team-a --view classes --output-file alice.kubeconfig
  slipway access grant bob --view team-a,team-b --expires 8h --server build.example.com`,
		Args: oneName("user"),
		RunE: func(command *cobra.Command, arguments []string) error {
			flags.request.Name = arguments[0]
			return t.grantAccess(command.Context(), flags)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	addHomeFlag(command, &flags.home)
	f := command.Flags()
	f.StringSliceVar(&flags.request.Edit, "edit", nil, "namespaces in which the user manages clusters")
	f.StringSliceVar(&flags.request.Admin, "admin", nil, "like --view, and the user is an administrator inside the clusters of these namespaces")
	f.StringSliceVar(&flags.request.View, "view", nil, "namespaces that the user reads, without Secrets")
	f.DurationVar(&flags.request.Lifetime, "expires", 30*24*time.Hour, "time after which the kubeconfig stops working")
	f.StringVar(&flags.server, "server", "", "HOST or HOST:PORT at which the user reaches the API server (default: its address and port)")
	f.StringVar(&flags.file, "output-file", "", "write to this file, readable only by you, instead of standard output")
	_ = command.MarkFlagFilename("output-file")
	return command
}

// connectAccess connects as the administrator of a data directory.
func (t *tool) connectAccess(ctx context.Context, home string) (access.Manager, standalone.State, error) {
	state, err := standalone.AwaitStart(ctx, home, func() {})
	if err != nil {
		return access.Manager{}, state, err
	}
	if !state.Ready {
		return access.Manager{}, state, fmt.Errorf("slipway access needs the management cluster of slipway up on this machine: %s", state.Message)
	}
	m, err := t.connect(ctx, targetFlags{kubeconfig: state.Kubeconfig})
	if err != nil {
		return access.Manager{}, state, err
	}
	return access.Manager{Config: m.config, Client: m.client}, state, nil
}

// accountFlags select the management cluster of list and revoke.
type accountFlags struct {
	home   string
	target targetFlags
}

func (f *accountFlags) addFlags(command *cobra.Command) {
	addHomeFlag(command, &f.home)
	f.target.addClusterFlags(command)
	command.Flags().Lookup("kubeconfig").Usage = "use this management cluster instead of that of slipway up; covers only autoscalers"
}

// words repeats the flags in a suggested command.
func (f accountFlags) words() shell.Words {
	if f.target.kubeconfig == "" {
		return homeFlag(f.home)
	}
	words := shell.Command(" --kubeconfig %s", f.target.kubeconfig)
	if f.target.context != "" {
		words += shell.Command(" --context %s", f.target.context)
	}
	return shell.Words(words)
}

func (t *tool) connectAccounts(ctx context.Context, flags accountFlags) (access.Manager, error) {
	switch {
	case flags.target.kubeconfig == "" && flags.target.context != "", flags.target.kubeconfig != "" && flags.home != "":
		return access.Manager{}, operations.UsageErrorf("use either --home, or --kubeconfig with an optional --context")
	case flags.target.kubeconfig == "":
		manager, _, err := t.connectAccess(ctx, flags.home)
		return manager, err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return access.Manager{}, err
	}
	return access.Manager{Config: m.config, Client: m.client}, nil
}

func (t *tool) grantAccess(ctx context.Context, flags grantFlags) error {
	if err := flags.request.Check(); err != nil {
		return operations.UsageErrorf("%s", err)
	}
	manager, state, err := t.connectAccess(ctx, flags.home)
	if err != nil {
		return err
	}
	listen := net.ParseIP(state.ListenAddress)
	server, err := access.ServerURL(flags.server, listen, state.APIServerPort)
	if err != nil {
		return operations.UsageErrorf("%s", err)
	}
	var granted access.User
	err = manager.Grant(ctx, flags.request, func(user access.User, token string) error {
		granted = user
		text, err := access.Kubeconfig(user, token, server, manager.Config.CAData)
		if err != nil {
			return err
		}
		if flags.file != "" {
			return writePrivateFile(flags.file, text)
		}
		_, err = terminal.Unwrap(t.out).Write(text)
		return err
	})
	revoke := shell.Command("slipway access revoke %s%s", flags.request.Name, homeFlag(flags.home))
	if errors.Is(err, access.ErrExists) {
		return withHint(err, "For other rights or a new kubeconfig, first end the present one: %s", revoke)
	}
	if err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	p.println("%s has access at %s until %s. To end it sooner: %s", granted.Name, server, granted.Expires.Local().Format(time.DateTime), revoke)
	if len(granted.Edit) > 0 && !Disabled(state.Disabled).Has(PartDocker) {
		p.println("Warning: %s may create machines in privileged containers, and so become root on the host of the container engine.", granted.Name)
	} else if len(granted.Admin) > 0 && !Disabled(state.Disabled).Has(PartDocker) {
		p.println("Warning: as an administrator of a cluster of containers, %s can become root on the host of the container engine.", granted.Name)
	}
	if listen.IsLoopback() {
		p.println("Note: the API server listens on %s, which other machines reach only through a tunnel. To change that: slipway down%[2]s, then slipway up --detach --listen-address ADDRESS%[2]s",
			listen, homeFlag(flags.home))
	}
	return nil
}

func (t *tool) accessListCommand() *cobra.Command {
	var flags accountFlags
	var output format
	command := &cobra.Command{
		Use:     "list",
		Short:   "Show the users and autoscalers, their namespaces and their expiry",
		Example: `  slipway access list`,
		Args:    noArguments,
		RunE:    func(command *cobra.Command, _ []string) error { return t.listAccess(command.Context(), flags, output) },
	}
	flags.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) listAccess(ctx context.Context, flags accountFlags, output format) error {
	manager, err := t.connectAccounts(ctx, flags)
	if err != nil {
		return err
	}
	users, err := manager.List(ctx)
	if err != nil {
		return err
	}
	if output != formatTable {
		return output.print(t.out, users)
	}
	if len(users) == 0 {
		fmt.Fprintf(t.err, "No users; add one with: slipway access grant NAME --view NAMESPACE%s\n", homeFlag(flags.home))
		return nil
	}
	cell := func(namespaces []string) string { return orDash(strings.Join(namespaces, ",")) }
	rows := [][]string{{"NAME", "EDIT", "VIEW", "EXPIRES", "ADMIN"}}
	for _, user := range users {
		expires := user.Expires.Local().Format(time.DateTime)
		if user.Expires.IsZero() {
			expires = "has no kubeconfig"
		} else if user.Expires.Before(t.now()) {
			expires = "expired at " + expires
		}
		rows = append(rows, []string{user.Name, cell(user.Edit), cell(user.View), expires, cell(user.Admin)})
	}
	if !slices.ContainsFunc(users, func(user access.User) bool { return len(user.Admin) > 0 }) {
		for i, row := range rows {
			rows[i] = row[:len(row)-1] // EXPIRES has spaces, so scripts read it as the rest of the line
		}
	}
	return writeTable(t.out, rows)
}

func (t *tool) accessRevokeCommand() *cobra.Command {
	var flags accountFlags
	command := &cobra.Command{
		Use:   "revoke NAME",
		Short: "End the rights and the kubeconfig of a user or an autoscaler",
		Long: `End the rights and the kubeconfig of a user. The user's clusters remain. Personal certificates of workload
clusters expire within 24 hours. Kubeconfigs that the user has read from Secrets with --edit
keep working until slipway rotate authorities.`,
		Example: "  slipway access revoke alice\n  slipway access revoke autoscaler:default/demo",
		Args:    oneName("user"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.revokeAccess(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	return command
}

func (t *tool) revokeAccess(ctx context.Context, flags accountFlags, name string) error {
	_, isAutoscaler := access.ClusterOfAutoscaler(name)
	if err := access.CheckName(name); err != nil && !isAutoscaler {
		return operations.UsageErrorf("%s", err)
	}
	manager, err := t.connectAccounts(ctx, flags)
	if err != nil {
		return err
	}
	existed, err := manager.Revoke(ctx, name)
	if err != nil {
		return err
	}
	if !existed {
		return fmt.Errorf("there is no user %s; see: slipway access list%s", name, flags.words())
	}
	if isAutoscaler {
		newProgress(t.err, t.now).println("The access of %s has ended. Its groups keep their present sizes. "+
			"Wait a minute before you create another, or the old kubeconfigs work again until then.", name)
		return nil
	}
	newProgress(t.err, t.now).println("The access of %s has ended, and personal certificates expire within 24 hours. "+
		"Kubeconfigs from Secrets stay valid until: slipway rotate authorities CLUSTER", name)
	return nil
}
