// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/operations/management/adoption"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func printAdoptionReport(out io.Writer, report *adoption.Report) error {
	rows := [][]string{{"PROVIDER", "VERSION", "DEPLOYMENT", "AFTER THE SWITCH"}}
	for _, m := range report.Providers {
		after := "keeps running"
		if m.Replaced() {
			after = "replaced by Slipway"
		}
		rows = append(rows, []string{phrase.OneLine(m.Provider), cmp.Or(phrase.OneLine(m.Version), "unknown"), phrase.OneLine(m.Namespace + "/" + m.Name), after})
	}
	if err := writeTable(out, rows); err != nil {
		return err
	}
	var text strings.Builder
	section := func(title string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintf(&text, "\n%s:\n", title)
		}
		for _, line := range lines {
			fmt.Fprintf(&text, "  - %s\n", phrase.OneLine(line))
		}
	}
	if forecast := report.Forecast; forecast != nil {
		var clusters, actions, pending []string
		for _, summary := range forecast.Summaries {
			clusters = append(clusters, summary.Object+": "+summary.Text)
		}
		for _, action := range forecast.Actions {
			actions = append(actions, fmt.Sprintf("%s (%s)", action, action.Reason))
		}
		for _, object := range forecast.Pending {
			pending = append(pending, fmt.Sprintf("%s: %s %s %s", object.Object, object.Outcome, object.Reason, object.Message))
		}
		section("Clusters, as forecast with Slipway's controllers", clusters)
		section("The controllers would", actions)
		section("Unfinished afterwards", pending)
		section("Not read, or assumed", forecast.Notes)
	}
	section("Warnings", report.Warnings)
	section("Obstacles", report.Obstacles)
	if report.Adopted {
		text.WriteString("\nSlipway has taken over already.\n")
	} else if len(report.Obstacles) == 0 {
		text.WriteString("\nNo machine would be replaced, and no object uses an unsupported feature.\n")
	}
	_, err := io.WriteString(out, text.String())
	return err
}

func printAdoptionResult(out io.Writer, target targetFlags, conversion *webhook.Endpoint) error {
	connection := ""
	if target.kubeconfig != "" {
		connection += " --kubeconfig " + shell.Quote(target.kubeconfig)
	}
	if target.context != "" {
		connection += " --context " + shell.Quote(target.context)
	}
	text := "Slipway's controllers run this management cluster.\n"
	if address, err := url.Parse(conversion.URL); err == nil && conversion.URL != "" {
		text = fmt.Sprintf("No controllers manage the clusters until you run:\n"+
			"  slipway controllers%s --disable=%s --conversion-bind-address=:%s --conversion-url=%s\n",
			connection, withoutProviders.flagValue(), cmp.Or(address.Port(), "443"), shell.Quote(conversion.URL))
	}
	_, err := fmt.Fprintf(out, "%sTo return to Cluster API: slipway adopt%s --undo\n", text, connection)
	return err
}
