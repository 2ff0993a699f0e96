// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// reportIfRunning prints how to use the management cluster if it already runs. Flags that ask for other settings than
// it has are an error.
func (t *tool) reportIfRunning(ctx context.Context, flags upFlags, p *progress) (bool, error) {
	state, err := standalone.AwaitStart(ctx, flags.home, func() { p.start("Waiting for a start that is in progress") })
	if err != nil || !state.Running {
		p.failed()
		return false, err
	}
	if state.Suspended {
		p.failed()
		return true, errors.New(state.Message)
	}
	p.done("")
	if len(flags.replacedClaims) > 0 {
		return true, fmt.Errorf("the management cluster in %s runs; to replace another copy, stop it first with: slipway down%s", state.Home, homeFlag(flags.home))
	}
	if flags.given(flagKubernetesVersion) && state.KubernetesVersion != flags.kubernetesVersion {
		return true, fmt.Errorf("the management cluster in %s already runs Kubernetes %s; to use %s, stop it first with: slipway down%s",
			state.Home, state.KubernetesVersion, flags.kubernetesVersion, homeFlag(flags.home))
	}
	if same, err := auditlog.UsesPolicy(flags.home, flags.auditPolicy); err != nil || !same {
		return true, cmp.Or(err, fmt.Errorf("the management cluster in %s already runs; to change its audit policy, stop it first with: slipway down%s", state.Home, homeFlag(flags.home)))
	}
	if others := otherSettings(flags, state); len(others) > 0 {
		return true, fmt.Errorf("the management cluster in %s already runs with %s; to change that, stop it first with: slipway down%s",
			state.Home, strings.Join(others, " "), homeFlag(flags.home))
	}
	p.println("The management cluster already runs, since %s.", state.Since.Local().Format(time.DateTime))
	if !state.Healthy {
		p.println("Warning: it is not healthy: %s", phrase.OneLine(state.Message))
	}
	if !state.SameBuild() {
		p.println("Another build of slipway runs it; to use this one: %s", restartCommand(state))
	}
	t.printReady(ctx, flags, state.Kubeconfig, state.KubernetesVersion)
	return true, nil
}

// otherSettings returns the settings of a running management cluster that differ from the flags, written as flags.
func otherSettings(flags upFlags, state standalone.State) (others []string) {
	differs := func(name string, different bool, running string) {
		if different {
			others = append(others, shell.Command("--"+name+"=%s", running))
		}
	}
	differs(ports.FlagListenAddress, flags.listenAddress != "" && !net.ParseIP(flags.listenAddress).Equal(net.ParseIP(state.ListenAddress)), state.ListenAddress)
	differs(ports.FlagAPIServerPort, flags.apiServerPort != 0 && flags.apiServerPort != state.APIServerPort, strconv.Itoa(state.APIServerPort))
	differs(ports.FlagEtcdPort, flags.etcdPort != 0 && flags.etcdPort != state.EtcdPort, strconv.Itoa(state.EtcdPort))
	differs("disable", flags.disable != nil && !slices.Equal(flags.disable, state.Disabled), Disabled(state.Disabled).flagValue())
	differs(flagNoControllers, flags.noControllers != state.NoControllers, strconv.FormatBool(state.NoControllers))
	running := parseUpArguments(state.Arguments)
	differs(flagMetricsAddress, flags.given(flagMetricsAddress) && flags.metricsAddress != running.metricsAddress, running.metricsAddress)
	differs(flagProfilerAddress, flags.given(flagProfilerAddress) && flags.profiler != running.profiler, running.profiler)
	differs(flagRunawayLimit, flags.given(flagRunawayLimit) && flags.runawayLimit != running.runawayLimit, strconv.FormatFloat(running.runawayLimit, 'g', -1, 64))
	return others
}

// parseUpArguments returns the flags of another process. No file has the flags that apply to one start only, and each
// version of slipway has them in its command line.
func parseUpArguments(arguments []string) upFlags {
	var flags upFlags
	command := &cobra.Command{FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true}}
	command.SetErr(io.Discard)
	flags.addFlags(command)
	_ = command.ParseFlags(arguments) // the other process has accepted them
	return flags
}

// restartCommand returns the commands that restart a running management cluster with this program and all controllers.
func restartCommand(state standalone.State) string {
	if state.Service != "" {
		return shell.Command("sudo systemctl restart %s", state.Service)
	}
	return fmt.Sprintf("slipway down%s, then %s", homeFlag(state.Home), upAgainCommand(state.Home))
}

// controllerFlags returns the flags that apply to one start only, and differ from their defaults.
func (flags *upFlags) controllerFlags() map[string]string {
	values := func(f upFlags) map[string]string {
		return map[string]string{
			flagMetricsAddress: f.metricsAddress, flagProfilerAddress: f.profiler, flagRunawayLimit: strconv.FormatFloat(f.runawayLimit, 'g', -1, 64),
		}
	}
	given, defaults := values(*flags), values(parseUpArguments(nil))
	maps.DeleteFunc(given, func(name, value string) bool { return value == defaults[name] })
	return given
}

// upAgainCommand starts a management cluster as it ran last. An address of another machine becomes loopback.
func upAgainCommand(home string) string {
	command := fmt.Sprintf("slipway up --detach%s", homeFlag(home))
	dir, err := datadir.Open(home)
	if err != nil {
		return command
	}
	recorded, _ := dir.ReadSettings() // the start reports damage
	for _, name := range []string{flagMetricsAddress, flagProfilerAddress, flagRunawayLimit} {
		value, given := recorded.ControllerFlags[name]
		if host, port, _ := net.SplitHostPort(value); net.ParseIP(host) != nil && errors.Is(ports.TryListen(net.ParseIP(host), 0), syscall.EADDRNOTAVAIL) {
			value = net.JoinHostPort("127.0.0.1", port)
		}
		if given {
			command += shell.Command(" --"+name+" %s", value)
		}
	}
	return command
}

// startControllers returns the value of clustertree.Tree.StartControllers.
func (t *tool) startControllers(ctx context.Context, m *managementCluster, target targetFlags) string {
	var command string
	if state, local := findLocalState(ctx, m, kubeconfigHomes(target.kubeconfig)); !local {
		command = findings.StoppedDeployment(ctx, m.client)
	} else if state.NoControllers {
		command = fmt.Sprintf("slipway down%s && %s", homeFlag(state.Home), upAgainCommand(state.Home))
	}
	if command == "" || findings.ControllersHoldLease(ctx, m.client, t.now()) {
		return ""
	}
	return command
}
