// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

var builtInProviders = []string{creation.ProviderDocker, creation.ProviderHosts, creation.ProviderMemory}

// createClusterFromTemplate creates a cluster from the template of an installed provider.
func (t *tool) createClusterFromTemplate(command *cobra.Command, flags createFlags) error {
	ctx, preview := command.Context(), flags.dryRun && !flags.onServer
	request := creation.TemplateRequest{Request: flags.request, Flavor: flags.flavor, ClassChoices: flags.class.ClassChoices, Given: command.Flags().Changed}
	if err := request.Check(); err != nil {
		return err
	}
	config, err := components.ReadConfig()
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err == nil {
		err = m.checkInstalled()
	}
	var reader client.Reader
	if err == nil {
		reader = m.client
	} else if !preview || !strings.Contains(request.Provider, ":") {
		return withHint(err, "Provider %s is none of %s, so the management cluster must name its release. A dry run also takes --provider NAME:VERSION",
			request.Provider, strings.Join(builtInProviders, ", "))
	}
	release, err := findRelease(ctx, config, reader, request.Provider, preview)
	if err != nil {
		return err
	}
	rendered, err := request.Render(ctx, reader, release, config.Variable)
	if err != nil {
		return err
	}
	if preview {
		return t.printRendered(rendered, flags.output, rendered.Objects, rendered.Notes)
	}
	if _, err := t.beginCluster(ctx, m, rendered.Spec); err != nil {
		return err
	}
	return t.applyRendered(ctx, m, rendered, release, flags)
}

func findRelease(ctx context.Context, config components.Config, reader client.Reader, provider string, preview bool) (components.Release, error) {
	release, err := config.FindRelease(ctx, reader, provider, preview)
	if errors.Is(err, components.ErrUnknownProvider) {
		return release, operations.UsageErrorf("--provider: %s; use one of %s, or add one with slipway provider install", err,
			strings.Join(providerNames(ctx, reader), ", "))
	}
	release.Read = readReleaseFile
	return release, err
}

func readReleaseFile(ctx context.Context, source components.Source) ([]byte, error) {
	if source.URL != "" {
		raw, err := download(ctx, source)
		if releases.IsNotFound(err) {
			return nil, fs.ErrNotExist
		}
		return raw, err
	}
	if _, err := os.Stat(source.Path); errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return readFile(nil, source.Path)
}

func (t *tool) applyRendered(ctx context.Context, m *managementCluster, rendered *creation.Rendered, release components.Release, flags createFlags) error {
	run := submit.CreateFromTemplate
	if flags.dryRun {
		run = submit.CheckTemplate
	}
	outcome, err := run(ctx, m.client, rendered, flags.options())
	if err != nil {
		return err
	}
	for _, warning := range outcome.Warnings {
		t.warnf("%s", phrase.OneLine(warning))
	}
	notes := append(outcome.Notes, rendered.Notes...)
	if flags.dryRun {
		return t.printRendered(rendered, flags.output, rendered.Objects, notes)
	}
	if flags.output != formatTable {
		live, err := submit.ReadAll(ctx, m.client, rendered.Objects)
		if err == nil {
			err = t.printRendered(rendered, flags.output, live, nil)
		}
		if err != nil {
			return err
		}
	}
	key, cluster := client.ObjectKeyFromObject(rendered.Cluster), &clusterv1.Cluster{}
	if err := m.client.Get(ctx, key, cluster); err != nil {
		return fmt.Errorf("read Cluster %s: %w", key, err)
	}
	p := newProgress(t.err, t.now)
	if outcome.Exists {
		p.println("Cluster %s already exists.", key)
	} else {
		p.println("Cluster %s created: %s of provider %s.", key, rendered.Summary(), release)
	}
	for _, note := range append(notes, rendered.PodNotes(ctx, m.client, cluster, !outcome.Exists)...) {
		p.println("%s", note)
	}
	return t.awaitCluster(ctx, m, rendered.Spec, flags, p, rendered.References()...)
}

func (t *tool) printRendered(rendered *creation.Rendered, output format, objects []*unstructured.Unstructured, notes []string) error {
	shown, hidden := rendered.Printable(objects)
	for _, note := range append(hidden, notes...) {
		t.printNote("%s", note)
	}
	return printObjects(t.out, output, shown)
}

// providerNames returns the built-in providers, and the installed ones if they can be listed.
func providerNames(ctx context.Context, reader client.Reader) []string {
	var installed []string
	if reader != nil {
		installed, _ = components.InstalledInfrastructure(ctx, reader)
	}
	return append(installed, builtInProviders...)
}

// completeTemplates completes --provider and --flavor.
func (t *tool) completeTemplates(command *cobra.Command, flags *createFlags) {
	complete := func(flag string, values func(context.Context, client.Reader) []string) {
		_ = command.RegisterFlagCompletionFunc(flag, func(command *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
			ctx, done := context.WithTimeout(command.Context(), 2*time.Second)
			defer done()
			var reader client.Reader
			if m, err := t.connect(ctx, flags.target); err == nil {
				reader = m.client
			}
			return values(ctx, reader), cobra.ShellCompDirectiveNoFileComp
		})
	}
	complete("provider", providerNames)
	complete("flavor", func(ctx context.Context, reader client.Reader) []string {
		config, _ := components.ReadConfig() // completion shows no errors
		release, err := findRelease(ctx, config, reader, flags.request.Provider, true)
		if err != nil || release.Version == "" {
			return nil
		}
		return release.Flavors(ctx)
	})
}
