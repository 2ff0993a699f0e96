// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/operations/inspection/supportbundle"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

func (t *tool) supportBundleCommand() *cobra.Command {
	var flags targetFlags
	var options supportbundle.Options
	var file string
	command := &cobra.Command{
		Use:   "support-bundle [CLUSTER]",
		Short: "Collect objects, events, versions and logs in one file for a bug report",
		Long: `Write a tar.gz file with the objects, events and slipway why of one cluster, or of all that you may read, the
logs of their machines, and the versions and logs of the management cluster. It also works while parts are down,
and lists the missing ones. Nothing is sent anywhere.

The values of Secrets, ConfigMaps, variables, files, commands and arguments are left out, and removed from messages
and logs. Names, labels and addresses remain. Read the files before you publish them.`,
		Example: `  slipway support-bundle
  slipway support-bundle demo --output-file demo.tar.gz`,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) == 0 {
				return nil
			}
			return oneName("Cluster")(command, arguments)
		},
		ValidArgsFunction: t.completeClusters(&flags),
		RunE: func(command *cobra.Command, arguments []string) error {
			options.Cluster = strings.Join(arguments, "")
			return t.writeSupportBundle(command.Context(), flags, options, file)
		},
	}
	flags.addFlags(command)
	flags.namespaceFlag.Usage, flags.namespaceFlag.DefValue = "namespace of the cluster; without a cluster, collect only this namespace", ""
	f := command.Flags()
	f.StringVar(&file, "output-file", "", "new file to write (default: slipway-support-DATE-TIME.tar.gz)")
	f.IntVar(&options.Tail, "tail", 2000, "lines from the end of each log")
	f.IntVar(&options.MaxMachines, "max-machines", 20, "number of machines with logs; machines that are not ready come first")
	f.IntVar(&options.MaxMiB, "max-size", 100, "limit of the content in MiB, before compression")
	addTimeoutFlag(command, &options.Timeout, 2*time.Minute, positiveOnly, "time after which the file is written with the parts collected so far")
	return command
}

func (t *tool) writeSupportBundle(ctx context.Context, flags targetFlags, options supportbundle.Options, file string) error {
	now := t.now()
	file = cmp.Or(file, supportbundle.Name(now)+".tar.gz")
	if err := cmp.Or(options.Validate(), supportbundle.CheckFile(file)); err != nil {
		return err
	}
	if err := t.findBundleSources(ctx, flags, &options); err != nil {
		return err
	}
	options.Version = t.wiring.Version
	options.Explain = func(e remedy.Explanation) string { return explanationText(e, now, 0) }
	options.Status = func(ctx context.Context) (string, error) {
		var text strings.Builder
		err := (&tool{out: &text, err: &text, now: t.now, wiring: t.wiring}).status(ctx, options.Home, formatTable)
		return text.String(), err
	}
	fmt.Fprintf(t.err, "Collecting, for at most %s.\n", phrase.Duration(options.Timeout))
	bundle := supportbundle.Collect(ctx, options)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	size, err := bundle.Write(file, now)
	if err != nil {
		return err
	}
	for _, line := range bundle.Missing {
		fmt.Fprintln(t.out, "Missing:", line)
	}
	_, err = fmt.Fprintf(t.out, "Wrote %s (%d files, %d KiB). Read it before you publish it.\n", file, len(bundle.Files), (size+1023)/1024)
	return err
}

// findBundleSources fails for mistakes of the user, but not for a management cluster that is down.
func (t *tool) findBundleSources(ctx context.Context, flags targetFlags, options *supportbundle.Options) error {
	loaded, origin, err := flags.loadKubeconfig()
	if err != nil && (origin != originUp || flags.context != "") {
		return err
	}
	home, _ := datadir.DefaultHome() // loadKubeconfig has reported its error
	if local, err := findKubeconfig("", "", home).loadConfig(""); origin == originUp || err == nil && local.Host == loaded.Host {
		options.Home = home
	}
	m, err := t.connect(ctx, flags)
	options.Unreachable = err
	if err != nil {
		return nil
	}
	if options.Cluster != "" || flags.namespaceFlag.Changed {
		options.Namespace = m.namespace
	}
	if options.Server, err = supportbundle.NewServer(m.config, m.client.Scheme(), m.id, append(m.ownNamespaces, m.namespace)); err != nil {
		return err
	}
	key := client.ObjectKey{Namespace: m.namespace, Name: options.Cluster}
	if key.Name != "" && apierrors.IsNotFound(options.Server.Client.Get(ctx, key, &clusterv1.Cluster{})) {
		_, err = m.getCluster(ctx, key.Namespace, key.Name)
	}
	return err
}
