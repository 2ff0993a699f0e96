// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// add groups the Clusters by their effects and by their waves. Removals wait for no wave.
func (f *ChartForecast) add(steps []*releaseStep, inWaves bool) {
	wave, failed := -1, false
	for _, step := range steps {
		name := step.cluster().Name
		at := slices.IndexFunc(f.Effects, func(effect ReleaseEffect) bool {
			effect.Clusters = nil
			return reflect.DeepEqual(effect, step.effect)
		})
		if at < 0 {
			at, f.Effects = len(f.Effects), append(f.Effects, step.effect)
		}
		f.Effects[at].Clusters = append(f.Effects[at].Clusters, name)
		if inWaves && step.after != nil {
			if step.wave != wave {
				wave, f.Waves = step.wave, append(f.Waves, nil)
			}
			f.Waves[len(f.Waves)-1] = append(f.Waves[len(f.Waves)-1], name)
		}
		if step.effect.Problem != "" && !failed {
			f.Stopped, f.StoppedIn, failed = "the release on Cluster "+name+" would fail", len(f.Waves), true
		}
	}
	if f.Stopped != "" && !failed {
		f.StoppedIn = len(f.Waves)
	}
}

func chartsText(forecasts []ChartForecast) string {
	var out strings.Builder
	for _, f := range forecasts {
		fmt.Fprintf(&out, "\nReleases of HelmChartProxy %s:\n", f.Chart)
		for _, effect := range f.Effects {
			fmt.Fprintf(&out, "  %s: %s\n", plan.JoinFirst(effect.Clusters, 10, ", "), effect.Summary)
			for line := range strings.Lines(effect.text()) {
				out.WriteString("  " + line)
			}
			for _, note := range effect.Notes {
				out.WriteString("    " + note + "\n")
			}
		}
		switch {
		case f.Stopped != "" && len(f.Waves) == 0:
			fmt.Fprintf(&out, "  Blocked: %s\n", oneLine(f.Stopped))
		case f.Waiting != "":
			fmt.Fprintf(&out, "  Not complete: %s\n", oneLine(f.Waiting))
		case len(f.Effects) == 0:
			out.WriteString("  No release changes.\n")
		}
		if len(f.Waves) > 0 {
			out.WriteString(ClassRollout{Waves: f.Waves, Stopped: oneLine(f.Stopped), StoppedIn: f.StoppedIn}.textOf("HelmChartProxy " + f.Chart))
		}
	}
	return out.String()
}

func (e ReleaseEffect) text() string {
	switch {
	case e.Problem != "":
		return "  This fails: " + oneLine(e.Problem) + "\n"
	case e.Unknown != "":
		return "  The difference is unknown, because " + oneLine(e.Unknown) + "\n"
	}
	_, text, _ := strings.Cut(changesText(e.Changes), "\n")
	for _, object := range e.Removed {
		text += "  " + object + ": deleted\n"
	}
	return text
}

// oneLine keeps a message from imitating further lines of a plan.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
