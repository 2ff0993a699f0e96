// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Phase is the phase of a node's bootstrap.
type Phase string

// The phases. Succeeded and Failed are final: a bootstrap never runs twice in one node.
const (
	NotStarted Phase = "NotStarted"
	Running    Phase = "Running"
	Succeeded  Phase = "Succeeded"
	Failed     Phase = "Failed"
)

// Failure is the type of a bootstrap failure.
type Failure string

// The failure types.
const (
	// StepFailed means that a step returned a non-zero exit code.
	StepFailed Failure = "StepFailed"
	// TimedOut means that the run exceeded its timeout.
	TimedOut Failure = "TimedOut"
	// Interrupted means that the run was stopped, or the node stopped or restarted during it.
	Interrupted Failure = "Interrupted"
)

// State is the state of a node's bootstrap.
type State struct {
	Phase   Phase
	Failure Failure // set if Phase is Failed
	// Step is the title of the current or last step, StepNumber its number from 1 to Steps. Both are empty before the
	// first step.
	Step              string
	StepNumber, Steps int
	// ExitCode is the failed step's exit code.
	ExitCode int
	// Output has the last lines of output, at most 20, without secrets. Only after a success, when no message shows it, it may quote a
	// file from a Secret.
	Output string
	// KubeletError is the last error of a kubelet that keeps exiting, without secrets; else empty. It is read while the
	// bootstrap runs and after its failure.
	KubeletError string
	// Skipped has one line for each unsupported part of the cloud-config.
	Skipped []string
	// Sentinel reports whether the bootstrap data has created SentinelPath. The file does not survive a restart of
	// the node.
	Sentinel bool
	// Started and Finished use the node's clock, in whole seconds; zero if unknown.
	Started, Finished time.Time
}

// String describes the state in one line.
func (s State) String() string {
	if s.KubeletError != "" {
		return fmt.Sprintf("the kubelet keeps exiting with: %s; %s", s.KubeletError, s.progress())
	}
	return s.progress()
}

// RunsCommand reports whether the bootstrap has reached the commands, such as kubeadm, which take far longer than the other steps.
func (s State) RunsCommand() bool { return s.Phase == Running && strings.HasPrefix(s.Step, sectionRun) }

func (s State) progress() string {
	where := s.Step
	if s.Steps > 0 {
		where = fmt.Sprintf("step %d of %d (%s)", s.StepNumber, s.Steps, s.Step)
	}
	switch {
	case s.Phase == Running && where != "":
		return "bootstrap is at " + where
	case s.Phase == Failed && s.Failure == StepFailed:
		return fmt.Sprintf("bootstrap failed at %s with exit code %d", where, s.ExitCode)
	case s.Phase == Failed && s.Failure == TimedOut:
		return "bootstrap exceeded its timeout and was stopped at " + where
	case s.Phase == Failed:
		return "bootstrap was interrupted at " + where + ", because the node or its bootstrap was stopped; the machine must be replaced"
	case s.Phase == Succeeded:
		return "bootstrap succeeded"
	case s.Phase == Running:
		return "bootstrap is starting"
	}
	return "bootstrap has not started"
}

// SkippedSummary names the parts of the cloud-config that were skipped; empty if there are none.
func (s State) SkippedSummary() string {
	if len(s.Skipped) == 0 {
		return ""
	}
	const most = 10
	var names []string
	for _, line := range s.Skipped[:min(most, len(s.Skipped))] {
		name, _, _ := strings.Cut(line, ": ")
		names = append(names, name)
	}
	if more := len(s.Skipped) - most; more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return "unsupported parts of the bootstrap data were skipped: " + strings.Join(names, ", ")
}

// stateScript prints one "key=value" per line, then "output:" and the last lines of output. It reads the unit's state
// before the files, so a run that ends in between has written its exit code.
const stateScript = `state=%[1]s
echo "unit=$(systemctl is-active %[3]s 2>/dev/null)"
echo "result=$(systemctl show --property=Result --value %[3]s 2>/dev/null)"
for key in started finished exit step; do
  [ -e "$state/$key" ] && printf "%%s\n" "$key=$(cat "$state/$key")"
done
[ -e %[2]s ] && echo sentinel=yes
[ -e "$state/stopped" ] && echo stopped=yes
[ -e "$state/skipped" ] && sed 's/^/skipped=/' "$state/skipped"
%[5]s
if ! grep -qsx 0 "$state/exit"; then
%[6]s
fi
echo output:
tail -n %[4]d "$state/output" 2>/dev/null | cut -c 1-500
exit 0`

// ReadState reads the state of a node's bootstrap. It fails if the node does not answer within 10 s.
func ReadState(ctx context.Context, node Node) (State, error) {
	script := fmt.Sprintf(stateScript, StateDirectory, SentinelPath, unitName, outputLines, kubeletScript, SecretFilesScript)
	bounded, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	stdout, stderr, code, err := node.Exec(bounded, []string{"/bin/sh", "-c", script}, nil)
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		return State{}, fmt.Errorf("read bootstrap state: the node did not answer within %s: %w", readTimeout, err)
	}
	if err != nil {
		return State{}, fmt.Errorf("read bootstrap state: %w", err)
	}
	if code != 0 {
		return State{}, fmt.Errorf("read bootstrap state: %s", errorText(stderr, code))
	}
	return parseState(string(stdout))
}

// parseState parses the output of stateScript.
func parseState(text string) (State, error) {
	facts, output, complete := strings.Cut(text, "\noutput:\n")
	if !complete {
		return State{}, errors.New("read bootstrap state: the output is truncated")
	}
	state := State{Output: strings.TrimSpace(Redact(output))}
	values := map[string]string{}
	if strings.HasSuffix(state.Output, stoppedOutput) {
		values["stopped"] = "yes"
	}
	var journal []string
	for line := range strings.Lines(facts) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "skipped":
			state.Skipped = append(state.Skipped, Redact(value))
		case "kubelet":
			journal = append(journal, value)
		default:
			values[key] = value
		}
	}
	state.KubeletError = kubeletError(journal, parseUnixTime(values["configured"]), parseUnixTime(values["now"]))
	state.Output, state.KubeletError = HideSecretFiles(state.Output, facts), HideSecretFiles(state.KubeletError, facts)
	state.Sentinel = values["sentinel"] == "yes"
	state.Started, state.Finished = parseUnixTime(values["started"]), parseUnixTime(values["finished"])
	if count, title, found := strings.Cut(values["step"], " "); found {
		state.Step = title
		_, _ = fmt.Sscanf(count, "%d/%d", &state.StepNumber, &state.Steps)
	}
	exit, hasExit := values["exit"]
	switch unitState := values["unit"]; {
	case unitState == "active" || unitState == "activating" || unitState == "deactivating":
		state.Phase = Running
	case hasExit:
		code, err := strconv.Atoi(exit)
		if err != nil {
			return State{}, fmt.Errorf("read bootstrap state: exit code %q is not a number", exit)
		}
		state.Phase, state.ExitCode = Succeeded, code
		if code != 0 {
			state.Phase, state.Failure = Failed, failureReason(values)
		}
	case values["started"] != "" && unitState != "inactive" && unitState != "failed":
		// Under load, systemd may not answer in time. Failed is final, so do not guess.
		return State{}, errors.New("read bootstrap state: systemd in the node does not report whether the bootstrap runs")
	case values["started"] != "":
		state.Phase, state.Failure = Failed, failureReason(values)
	case state.Sentinel:
		state.Phase = Succeeded
	default:
		state.Phase = NotStarted
	}
	return state, nil
}

// failureReason derives the type of failure. A run without an exit code ended with the node.
func failureReason(values map[string]string) Failure {
	_, hasExit := values["exit"]
	switch {
	case values["result"] == "timeout":
		return TimedOut
	case values["stopped"] == "yes" || !hasExit:
		return Interrupted
	default:
		return StepFailed
	}
}

func parseUnixTime(text string) time.Time {
	value, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(value, 0).UTC()
}

const (
	// outputLines is the number of lines in State.Output.
	outputLines = 20
	// stoppedOutput is the last output of a stopped run. Scripts of earlier versions, which may still run in nodes,
	// do not create the file "stopped".
	stoppedOutput = "slipway: the bootstrap was stopped"
)
