// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// comparison runs one case on both sides.
type comparison struct {
	seed         int
	theirs, ours *side
	// accepted are the last inputs that both sides have accepted.
	accepted inputs
	// log gets the inputs and verdicts.
	log io.Writer

	differences []difference
	// results counts the verdicts on which the sides agree, and the replacements.
	results map[string]int
}

func newComparison(ctx context.Context, seed int, namespace string, log io.Writer) (*comparison, error) {
	return newComparisonWith(ctx, theirServer, seed, namespace, log)
}

func newComparisonWith(ctx context.Context, theirs *upstreamServer, seed int, namespace string, log io.Writer) (*comparison, error) {
	ours, err := ourServer.newSide(namespace)
	if err != nil {
		return nil, err
	}
	c := &comparison{seed: seed, theirs: theirs.newSide(namespace), ours: ours, log: log, results: map[string]int{}}
	for _, on := range []*side{c.theirs, c.ours} {
		if err := on.client.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// run makes the edits. One that a side refuses is taken back on both.
func (c *comparison) run(ctx context.Context, edits []edit) {
	for _, e := range edits {
		next := clone(c.accepted)
		e.change(&next)
		// The class comes first, as it must for upstream's webhooks.
		classOnly := next
		classOnly.Cluster = c.accepted.Cluster
		for _, in := range []inputs{classOnly, next} {
			if toJSON(in) == toJSON(c.accepted) {
				continue
			}
			if c.step(ctx, e.name, in) {
				continue
			}
			if !c.takeBack(ctx, e.name, in) {
				return
			}
			break
		}
	}
}

// takeBack restores the accepted inputs, and reports whether the case can continue.
func (c *comparison) takeBack(ctx context.Context, name string, refused inputs) bool {
	created := c.accepted.Class == nil || c.accepted.Cluster == nil && refused.Cluster != nil
	if created || slices.ContainsFunc(c.differences, func(d difference) bool { return d.aspect == aspectError || d.aspect == aspectKeptDefault }) {
		return false
	}
	theirs, ours, err := c.editBoth(ctx, c.accepted)
	if err != nil {
		c.report(name, refused, difference{aspect: aspectError, upstream: err.Error(), slipway: err.Error()})
	}
	if err != nil || theirs != "" || ours != "" {
		fmt.Fprintf(c.log, "# The edit cannot be taken back.\n#   upstream: %s\n#   Slipway:  %s\n", theirs, ours)
		return false
	}
	return true
}

// step compares the results of one write, and reports whether both sides accept it.
func (c *comparison) step(ctx context.Context, name string, in inputs) bool {
	c.logInputs(name, in)
	theirsBefore, oursBefore := c.theirs.state, c.ours.state
	theirs, ours, err := c.editBoth(ctx, in)
	fmt.Fprintf(c.log, "# Refused by upstream: %q\n# Refused by Slipway:  %q\n", theirs, ours)
	switch {
	case err != nil:
		c.report(name, in, difference{aspect: aspectError, upstream: err.Error(), slipway: err.Error()})
	case theirs != "" && ours == "" && !strings.Contains(oursBefore.warning, c.ours.state.warning):
		c.results["edits refused by upstream, and reported by Slipway"]++
	case (theirs == "") != (ours == ""):
		c.report(name, in, difference{aspect: aspectRefusal, upstream: theirs, slipway: ours})
	case theirs != "":
		c.results["edits refused by both"]++
	default:
		c.results["edits accepted by both"]++
		c.accepted = in
		found := compareObjects(c.theirs.state, c.ours.state)
		if i := slices.IndexFunc(found, func(d difference) bool { return isKeptDefault(d, theirsBefore, c.ours.state) }); i >= 0 {
			found[i].aspect = aspectKeptDefault
			c.report(name, in, found[i])
			return false
		}
		c.report(name, in, found...)
		causes := replaced(theirsBefore, c.theirs.state)
		c.report(name, in, compareReplacements(causes, replaced(oursBefore, c.ours.state))...)
		for _, cause := range causes {
			if cause != "" {
				c.results["groups of machines replaced by upstream"]++
			}
		}
		return true
	}
	return false
}

// isKeptDefault reports whether upstream has just dropped a value of a variable that Slipway has recorded as a default.
func isKeptDefault(d difference, theirsBefore, ours state) bool {
	record := textAt(ours.objects[clusterRole], "/metadata/annotations/slipway.dev~1variables")
	return d.role == clusterRole && strings.Contains(d.path, "/variables/") && d.slipway != "" &&
		strings.Contains(record, ":"+d.slipway) && toJSON(get(theirsBefore.normalized()[clusterRole], d.path)) == d.slipway
}

func (c *comparison) editBoth(ctx context.Context, in inputs) (theirs, ours string, err error) {
	var both errgroup.Group
	both.Go(func() (err error) { theirs, err = c.theirs.edit(ctx, in); return err })
	both.Go(func() (err error) { ours, err = c.ours.edit(ctx, in); return err })
	err = both.Wait()
	return theirs, ours, err
}

// report leaves out differences that an earlier edit has left behind.
func (c *comparison) report(name string, in inputs, found ...difference) {
	for _, d := range found {
		d.seed, d.edit, d.inputs = c.seed, name, in
		if !slices.ContainsFunc(c.differences, func(old difference) bool {
			return old.kind() == d.kind() && old.upstream == d.upstream && old.slipway == d.slipway
		}) {
			c.differences = append(c.differences, d)
		}
	}
}

// logInputs prints new objects as YAML, and the changed fields of others.
func (c *comparison) logInputs(name string, in inputs) {
	if c.log == io.Discard {
		return
	}
	fmt.Fprintf(c.log, "\n# Edit %q (client-side apply: %t)\n", name, in.ClientSide)
	old := c.accepted.asWritten()
	for _, input := range in.asWritten() {
		index := slices.IndexFunc(old, func(o object) bool {
			return o["kind"] == input["kind"] && get(o, "/metadata/name") == get(input, "/metadata/name")
		})
		if index < 0 {
			text, _ := yaml.Marshal(input) // JSON values
			fmt.Fprintf(c.log, "---\n%s", text)
			continue
		}
		compareValues("", old[index], input, func(path, before, after string) {
			fmt.Fprintf(c.log, "# %s %s\n#   before: %s\n#   after:  %s\n", input["kind"], path, before, after)
		})
	}
}
