// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// Files of a run in the node. The state is on the node's volume and survives a restart. The script contains secrets
// and stays in memory, only until the run ends.
const (
	// StateDirectory has the progress, the output and the result of the run.
	StateDirectory = "/var/lib/slipway/bootstrap"
	scriptPath     = "/run/slipway/bootstrap.sh"
	unitName       = "slipway-bootstrap.service"
	// SentinelPath is created by bootstrap data on success, as defined in Cluster API's contract.
	SentinelPath = "/run/cluster-api/bootstrap-success.complete"
)

// scriptPrologue defines the functions used by steps. They have a prefix because user commands run in the same shell:
//
//   - slipway_begin records the current step.
//   - slipway_read adds a command to the text that the shell runs next.
//   - slipway_complete fails if that text needs more lines: it has no valid syntax, or accepts a stray "fi" at its end.
//   - slipway_check ends the shell if a command failed.
//   - slipway_wait waits for the shell of one step or of several commands and ends the run if it failed, because
//     later steps may depend on it. A shell that exits before its last command has failed too, so that no command is
//     skipped silently.
//   - slipway_finish records time and exit code, which marks the end of the run and therefore comes last.
//   - slipway_stop ends all processes of the run; systemd signals only this one (see startScript).
//
// The run holds a lock on the file "running", whose release reports any end of the run to waitScript. Steps do not inherit it.
//
// Unlike cloud-init, which continues after a failed command, the run stops and reports the step. Otherwise the node
// would have errors that are hard to find.
const scriptPrologue = `#!/bin/sh
# Written by slipway: the node's bootstrap.
umask 022
date +%%s > %[1]s/started
(umask 077; : > %[1]s/running.next)
exec 8< %[1]s/running.next
flock 8 && mv %[1]s/running.next %[1]s/running
slipway_record() {
  rm -f %[2]s
  date +%%s > %[1]s/finished
  echo "$1" > %[1]s/exit.next
  mv %[1]s/exit.next %[1]s/exit
}
slipway_finish() {
  slipway_record "$1"
  exit "$1"
}
slipway_stop() {
  trap '' TERM
  systemctl kill --signal=TERM %[4]s
  sleep 1
  echo "slipway: the bootstrap was stopped"
  touch %[1]s/stopped
  slipway_record 143
  systemctl kill --signal=KILL %[4]s
  exit 143
}
trap slipway_stop TERM
slipway_begin() {
  printf '%%s\n' "$1/%[3]d $2" > %[1]s/step.next
  command -p mv %[1]s/step.next %[1]s/step
  printf '%%s\n' "slipway: step $1 of %[3]d: $2"
}
slipway_text=
slipway_read() {
  [ -n "$slipway_text" ] || slipway_begin "$1" "$2"
  slipway_text="$slipway_text$3
"
}
slipway_complete() {
  slipway_parses '' && ! slipway_parses fi
}
slipway_parses() {
  printf '%%s\n' "$slipway_text$1" | /bin/sh -n 2>/dev/null
}
slipway_check() {
  [ "$1" -eq 0 ] || exit "$1"
}
slipway_wait() {
  wait $!
  slipway_code=$?
  if [ "$slipway_code" -ne 0 ]; then
    echo "slipway: the step failed with exit code $slipway_code"
    slipway_finish "$slipway_code"
  fi
  if ! [ -e %[1]s/last ]; then
    echo "slipway: the step ended the shell of the commands after it, which were not carried out"
    slipway_finish 1
  fi
  rm %[1]s/last
}
`

// Script returns the POSIX shell script that runs the steps in order and stops at the first failure. As in
// cloud-init, the commands of one section are the lines of one script: they share a shell with its directory, variables
// and functions, and a construct such as if or a here-document can extend over several commands. The script contains the
// steps' secrets.
func Script(steps []Step) string {
	var out strings.Builder
	fmt.Fprintf(&out, scriptPrologue, StateDirectory, scriptPath, len(steps), unitName)
	for i := 0; i < len(steps); {
		count := commandGroupSize(steps[i:])
		out.WriteString("\n(\n")
		for number := i + 1; number <= i+count; number++ {
			step, isLast := steps[number-1], number == i+count
			if isLast {
				fmt.Fprintf(&out, ": > %s/last\n", StateDirectory)
			}
			if command, ok := step.(Command); ok {
				out.WriteString(commandScript(command, number, isLast))
				continue
			}
			fmt.Fprintf(&out, "slipway_begin %d %s\nset -e\n%s\n", number, shell.Literal(step.Title()), strings.TrimRight(stepScript(step), "\n"))
		}
		i += count
		out.WriteString(") </dev/null 8<&- &\nslipway_wait\n")
	}
	out.WriteString("\necho 'slipway: the bootstrap is done'\nslipway_finish 0\n")
	return out.String()
}

// PlainScript returns the steps for "sh -e", each in a shell of its own. It records nothing, and contains their secrets.
func PlainScript(steps []Step) string {
	var out strings.Builder
	for _, step := range steps {
		if command, ok := step.(Command); ok {
			fmt.Fprintf(&out, "(\n%s\n)\n", commandText(command))
		} else {
			fmt.Fprintf(&out, "(\n%s\n)\n", stepScript(step))
		}
	}
	return out.String()
}

// commandGroupSize returns how many of the first steps share a shell: the commands of one section, or one other step.
func commandGroupSize(steps []Step) int {
	count := 1
	for count < len(steps) && commandSection(steps[0]) != "" && commandSection(steps[count]) == commandSection(steps[0]) {
		count++
	}
	return count
}

// commandSection returns the section of a command; empty for other steps.
func commandSection(step Step) string {
	command, ok := step.(Command)
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(command.Origin, "[")
	return name
}

// stepScript returns the shell code of a step that is not a Command. It runs in its own shell and ends at the first
// failure.
func stepScript(step Step) string {
	switch s := step.(type) {
	case WriteFile:
		return writeFileScript(s)
	case CreateUser:
		return createUserScript(s)
	case Setup:
		return s.Script
	case KubeletArgument:
		return kubeletArgumentScript(shell.Literal("--" + s.Name + "=" + s.Value))
	case KeepNodeName:
		return keepNodeNameScript()
	case KubeletRestart:
		return kubeletRestartScript
	case Skipped:
		return fmt.Sprintf("printf '%%s\\n' %s >> %s/skipped", shell.Literal(oneLine(s.What+": "+s.Why)), StateDirectory)
	}
	// An unknown kind of step must fail.
	return fmt.Sprintf("printf '%%s\\n' %s; exit 1", shell.Literal(fmt.Sprintf("slipway: unsupported step %T", step)))
}

// writeFileScript writes a temporary file and renames it, so that readers never see a partial file. This does not
// work for appending and for files mounted by the engine, such as /etc/hosts and /etc/resolv.conf. Symbolic links are
// followed.
func writeFileScript(s WriteFile) string {
	var out strings.Builder
	fmt.Fprintf(&out, "file=%s\nif [ -L \"$file\" ]; then file=\"$(readlink -f \"$file\")\"; fi\nif [ -d \"$file\" ]; then echo \"slipway: $file is a directory\" >&2; exit 1; fi\nmkdir -p \"$(dirname \"$file\")\"\n", shell.Literal(s.Path))
	// As in cloud-init, a change of the owner follows that of the mode, and removes the bits setuid and setgid.
	protect := fmt.Sprintf("chmod %04o \"%%[1]s\"", s.Mode)
	if s.Owner != "" || s.Append || s.Mode&0o6000 != 0 {
		owner := cmp.Or(s.Owner, "root:root")
		protect += "; chown " + strings.ReplaceAll(shell.Literal(owner), "%", "%%") + " \"%[1]s\""
	}
	if s.Append {
		out.WriteString("base64 -d >> \"$file\" <<'CONTENT'\n")
	} else {
		out.WriteString("next=\"$file.slipway-next\"\n(umask 077; : > \"$next\")\nbase64 -d > \"$next\" <<'CONTENT'\n")
	}
	encoded := base64.StdEncoding.EncodeToString(s.Content)
	for len(encoded) > 76 {
		out.WriteString(encoded[:76] + "\n")
		encoded = encoded[76:]
	}
	if encoded != "" {
		out.WriteString(encoded + "\n")
	}
	out.WriteString("CONTENT\n")
	if s.Append {
		return out.String() + fmt.Sprintf(protect, "$file") + "\n"
	}
	fmt.Fprintf(&out, protect+"\n", "$next")
	fmt.Fprintf(&out, "mv -fT \"$next\" \"$file\" 2>/dev/null || { cat \"$next\" > \"$file\"; rm -f \"$next\"; "+protect+"; }\n", "$file")
	return out.String()
}

// commandText returns a command as a line of a shell script. A list may also be a shell builtin with its arguments.
func commandText(s Command) string {
	if s.Argv == nil {
		return s.Shell
	}
	words := make([]string, len(s.Argv))
	for i, word := range s.Argv {
		words[i] = shell.Literal(word)
	}
	return strings.Join(words, " ")
}

// commandScript returns the shell code of a command in a shared shell. An incomplete text waits for the next command;
// the last one always runs, so that the shell reports its syntax error.
func commandScript(s Command, number int, isLast bool) string {
	definitions, text := acceptEmptyDisks(commandText(s))
	read := definitions + fmt.Sprintf("slipway_read %d %s \\\n  %s\n", number, shell.Literal(s.Title()), shell.Literal(text))
	const run = "slipway_command=\"$slipway_text\" slipway_text=\neval \"$slipway_command\"\nslipway_check \"$?\"\n"
	if isLast {
		return read + run
	}
	return read + "if slipway_complete; then\n" + run + "fi\n"
}

// kubeletArgumentScript appends a word of the shell to /etc/default/kubelet. systemd uses the last assignment in that file, so the new
// line repeats the existing arguments, for example from kind's images.
func kubeletArgumentScript(word string) string {
	return fmt.Sprintf(`file=/etc/default/kubelet
argument=%[1]s
mkdir -p /etc/default
touch "$file"
was="$(sed -n 's/^KUBELET_EXTRA_ARGS=//p' "$file" | tail -n 1 | sed -e 's/^["'\'']//' -e 's/["'\'']$//')"
case " $was " in *" $argument "*) exit 0 ;; esac
# A file may lack its last line break.
if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >> "$file"; fi
printf 'KUBELET_EXTRA_ARGS="%%s"\n' "${was:+$was }$argument" >> "$file"
`, word)
}

func oneLine(text string) string {
	return strings.Join(strings.Fields(text), " ")
}
