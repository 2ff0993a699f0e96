// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

type providerFlags struct {
	target        targetFlags
	request       components.Request
	name, version string
	timeout       time.Duration
	yes           bool
}

// webhookDelay is the time in which a running provider must get calls. It covers kube-proxy's period of 30 seconds.
const webhookDelay = 40 * time.Second

const providerInstallHelp = `Install a provider from its published components, and wait until it is ready. NAME is that of
clusterctl, such as aws, aws:v2.13.0 or bootstrap-talos; without a version it means the highest release
whose contract Slipway supports.

Variables such as ${AWS_B64ENCODED_CREDENTIALS} come from the environment, else from clusterctl.yaml.
If the management cluster has no cert-manager, Slipway issues the certificates of the webhooks.
The overrides under images in clusterctl.yaml apply.

The management cluster of slipway up has no nodes, so it cannot run the provider's Pods. Instead, Slipway
downloads the provider's images with your Docker logins, extracts the binaries, and runs them as child
processes: as your user, and without isolation. It asks first. It records the digests of the images, so that
slipway up can download the same ones after a restore. --program runs a binary of your own instead, and does
not ask.

Run the command again to resume.`

const providerUpgradeHelp = `Change an installed provider to another release, or apply its components again, such as with new credentials
in the environment. Objects that only the previous release had are deleted, except CRDs. The values of --env
and --arg stay unless you give new ones. Under slipway up, the provider keeps its binaries if the version and
the names of the images are unchanged, and the command asks before it runs a binary with a new digest. It
downgrades only to a version, a file or a URL that you name.`

func (t *tool) providerInstallCommand(upgrade bool) *cobra.Command {
	flags := providerFlags{request: components.Request{Upgrade: upgrade}}
	command := &cobra.Command{
		Use: "install NAME[:VERSION]|FILE|URL", Short: "Install a provider", Long: providerInstallHelp,
		Example: `  export AWS_B64ENCODED_CREDENTIALS=$(clusterawsadm bootstrap credentials encode-as-profile)
  slipway provider install aws:v2.13.0

  # a build of your own, beside slipway up
  slipway provider install infrastructure-components.yaml --program ./manager`,
		Args: oneName("provider"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.installProvider(command.Context(), command.InOrStdin(), arguments[0], flags)
		},
	}
	if upgrade {
		command.Use, command.Short, command.Long = "upgrade NAME[:VERSION]|FILE|URL", "Upgrade a provider", providerUpgradeHelp
		command.Example = `  slipway provider upgrade aws:v2.13.1`
	}
	flags.target.addClusterFlags(command)
	f := command.Flags()
	f.StringVar(&flags.request.Program, "program", "", "binary that slipway up runs instead of the one in the provider's image")
	f.BoolVarP(&flags.yes, "yes", "y", false, "do not ask before slipway up runs binaries from the provider's images")
	f.StringArrayVar(&flags.request.Overrides.Environment, "env", nil, "further variable of the provider's process, as NAME=VALUE; repeatable")
	f.StringArrayVar(&flags.request.Overrides.Arguments, "arg", nil, "further argument of the provider's process, such as --arg=--v=4; repeatable")
	f.StringVar(&flags.name, "name", "", "name of the provider, if its components have none, such as infrastructure-aws")
	f.StringVar(&flags.version, "version", "", "version of the components in FILE or URL (default: from their address or image)")
	addTimeoutFlag(command, &flags.timeout, 5*time.Minute, zeroAllowed, "how long to wait until the provider is ready; 0: do not wait")
	_ = command.MarkFlagFilename("program")
	return command
}

func (t *tool) installProvider(ctx context.Context, in io.Reader, argument string, flags providerFlags) (err error) {
	if err := flags.request.Overrides.Check(); err != nil {
		return operations.UsageErrorf("--env: %v", err)
	}
	installer, err := t.connectInstaller(ctx, flags.target)
	if err != nil {
		return err
	}
	if flags.request.Components, err = t.readComponents(ctx, in, argument, flags); err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	defer func() {
		if err != nil {
			p.failed()
		}
	}()
	flags.request.Approve = func(origins []program.Origin) error { return t.approvePrograms(ctx, origins, flags.yes) }
	flags.request.Progress = func(origin program.Origin, done, total int64) {
		p.start("Downloading " + origin.Name)
		p.setAmount(volumes.Size(done) + " of " + volumes.Size(total))
	}
	prepared, err := installer.Prepare(ctx, flags.request, t.now())
	if err != nil {
		return err
	}
	defer prepared.Discard()
	p.done("")
	if prepared.Warning != "" {
		fmt.Fprintln(t.err, "Warning: "+prepared.Warning)
	}
	p.start(fmt.Sprintf("Applying %s of %s %s", phrase.Plural(len(prepared.Objects), "object"), prepared.Name, prepared.Version))
	if err := installer.Apply(ctx, prepared); err != nil {
		return withHint(err, "Correct the cause and run the command again%s", prepared.Undo())
	}
	p.done("")
	state := "is installed; see its health with: slipway provider list"
	if flags.timeout > 0 {
		p.start("Starting the provider")
		if err := waitForProvider(ctx, installer, prepared, flags.timeout, p); err != nil {
			return err
		}
		unreached := installer.AwaitWebhooks(ctx, prepared.Components, min(flags.timeout, webhookDelay))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		p.done("")
		state = "is ready."
		if unreached != nil { // no error, because a webhook may also fail only for the empty object of the probe
			fmt.Fprintf(t.err, "Warning: the API server may refuse the provider's objects: %s\n", terminal.EscapeLine(unreached.Error()))
			state = "runs; check its log, and that the API server can reach its webhook."
		}
	}
	if prepared.Previous != "" && prepared.Previous != prepared.Version {
		state = "has replaced " + prepared.Previous + " and " + state
	}
	fmt.Fprintf(t.out, "Provider %s %s %s\n", prepared.Name, prepared.Version, state)
	return nil
}

// approvePrograms names the programs also with --yes, so that the log of a script has their digests.
func (t *tool) approvePrograms(ctx context.Context, origins []program.Origin, yes bool) error {
	for _, origin := range origins {
		fmt.Fprintf(t.err, "Program %s\n  image:  %s\n  digest: %s\n", terminal.EscapeLine(origin.Program), terminal.EscapeLine(origin.Name), origin.Digest)
	}
	fmt.Fprintln(t.err, "A provider beside slipway up runs as your user without isolation. It can read your files and all keys of the management cluster.")
	if yes {
		return nil
	}
	ask := t.newPrompt(ctx)
	if ask == nil {
		return errors.New("nothing was changed, because there is no terminal to ask; pass --yes")
	}
	if confirmed, err := ask.confirm("Download and run " + phrase.Plural(len(origins), "program") + "?"); !confirmed {
		return errors.Join(err, errors.New("nothing was changed, because it was not confirmed"))
	}
	return nil
}

func (t *tool) readComponents(ctx context.Context, in io.Reader, argument string, flags providerFlags) (*components.Components, error) {
	config, err := components.ReadConfig()
	if err != nil {
		return nil, err
	}
	source, err := config.Locate(argument)
	if err != nil {
		return nil, err
	}
	if flags.version != "" && source.Name != "" {
		return nil, operations.UsageErrorf("--version is for a file or a URL; write %s:%s", source.Name, flags.version)
	}
	source.Implicit = source.Implicit && flags.version == ""
	source.Version = cmp.Or(flags.version, source.Version)
	if flags.name != "" {
		source.Name = components.FullName(flags.name)
	}
	read := func(source components.Source) ([]byte, error) {
		if source.URL == "" {
			return readFile(in, source.Path)
		}
		return download(ctx, source)
	}
	source, warning, err := source.Latest(read)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	if warning != "" {
		fmt.Fprintln(t.err, "Warning: "+phrase.OneLine(warning))
	}
	raw, err := read(source)
	if err != nil && source.URL != "" && ctx.Err() == nil {
		return nil, withHint(err, "Check the name and the version, or give a file with the components")
	} else if err != nil {
		return nil, err
	}
	parsed, err := components.Parse(raw, source, config.Variable)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	parsed.OverrideImages(config)
	return parsed, nil
}

// download refuses connections without encryption to other machines, because components have an administrator's rights.
func download(ctx context.Context, source components.Source) ([]byte, error) {
	address, err := url.Parse(source.URL)
	if err != nil {
		return nil, errors.New("the URL is malformed: " + operations.InnermostText(err))
	}
	local := address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback()
	if address.Scheme != "https" && (address.Scheme != "http" || !local) {
		return nil, fmt.Errorf("%s: use an https:// address, or download the file and check it first", source)
	}
	downloads, err := releases.FromEnvironment("")
	if err != nil {
		return nil, err
	}
	return downloads.Read(ctx, source.URL, source.Official, manifest.MaxBytes)
}

func waitForProvider(ctx context.Context, installer components.Installer, prepared *components.Prepared, timeout time.Duration, p *progress) error {
	provider := components.Provider{Name: prepared.Name, Namespace: prepared.Namespace}
	notReady := func(string) error {
		return withHint(fmt.Errorf("provider %s is installed, but not ready: %s", provider.Name, describeHealth(provider)),
			"Correct the cause, and repeat this command as slipway provider upgrade%s", prepared.Undo())
	}
	return operations.Wait{Limit: timeout, Report: p.setDetail, Late: notReady}.Until(ctx, func(ctx context.Context) (string, error) {
		if err := provider.ReadHealth(ctx, installer.Client); err != nil || provider.Health == components.Ready {
			return "", err
		} else if provider.Health == components.Failed {
			return "", notReady("")
		}
		return cmp.Or(provider.Message, "not ready"), nil
	})
}
