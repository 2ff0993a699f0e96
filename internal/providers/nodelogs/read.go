// SPDX-License-Identifier: Apache-2.0

package nodelogs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// The scripts need no agent, because its installation can be the failure. Their arguments are lines, bytes and a cursor. Tests set SLIPWAY_ROOT.
const (
	// bootstrapScript counts lines. Its fourth argument is 1 to include an unfinished one, such as a question that blocks the bootstrap.
	bootstrapScript = `file=${SLIPWAY_ROOT:-}` + cloudconfig.StateDirectory + `/output
[ -e "$file" ] || exit 0
count=$(wc -l <"$file") || exit
{ head -n $((count + $4)) "$file" | tail -n +"${3:-1}" | tail -n "$1"; echo "` + cursorMark + `$((count + 1))"; } | tail -c "$2"`
	// journalScript passes further arguments on. Older versions of journalctl print the first lines instead of the last if they get --since.
	journalScript = `from=--lines=$1 bytes=$2
[ -z "$3" ] || from=--after-cursor=$3
shift 3
timeout 20 journalctl --quiet --no-pager --all --no-hostname --utc --output=short-iso --show-cursor "$from" "$@" 2>&1 | tail -c "$bytes"
echo "` + sinceMark + `$(date -u -d "@${SLIPWAY_SINCE:-0}" +%Y-%m-%dT%H:%M:%S)"`

	cursorMark, sinceMark = "-- cursor: ", "-- since: "
	readTimeout           = 20 * time.Second
)

var units = map[string][]string{
	Kubelet:    {"--unit=kubelet"},
	Containerd: {"--unit=containerd"},
	Agent: {
		"--unit=slipway-host-job", "--unit=slipway-endpoint", "--unit=" + protocol.UpdateUnit, "--unit=" + protocol.FailoverUnit, "--unit=" + protocol.APIUnit,
	},
}

// read ends at the first failure. A machine that runs no commands may show the cause on its console.
func read(ctx context.Context, node access.Node, request Request) (answer Answer) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if node.Inspect != nil {
		node.Stream = node.Inspect
	}
	room := MaxBytes / len(request.Sources)
	for _, source := range request.Sources {
		part, err := readOne(ctx, node, request, source, room)
		if err == nil {
			answer.Parts = append(answer.Parts, part)
			continue
		}
		if ctx.Err() != nil {
			err = fmt.Errorf("the machine did not answer within %s", readTimeout)
		} else if console, err := readOne(ctx, node, request, Console, room); err == nil && len(answer.Parts)+len(request.Cursors) == 0 {
			answer.Parts = []Part{console}
		}
		answer.Problem = err.Error()
		break
	}
	return answer
}

func readOne(ctx context.Context, node access.Node, request Request, source string, room int) (Part, error) {
	cursor, continued := request.Cursors[source]
	lines := request.Tail
	if continued {
		lines = MaxBytes
	}
	script, further := journalScript, units[source]
	switch {
	case source == Console && node.Console == nil:
		return Part{}, errors.New("only containers have a console")
	case source == Console:
		text, err := node.Console(ctx)
		return parse(source, text, lines, room), err
	case source == Bootstrap && request.Follow:
		script, further = bootstrapScript, []string{"0"}
	case source == Bootstrap:
		script, further = bootstrapScript, []string{"1"}
	}
	var output strings.Builder
	// Without a line, a journal has no cursor.
	arguments := append([]string{strconv.Itoa(max(lines, 1)), strconv.Itoa(room + 1), cursor}, further...)
	err := node.Run(ctx, script, nil, &access.LimitedWriter{To: &output, Room: int64(2 * room)}, arguments...)
	if err != nil {
		return Part{}, err
	}
	part := parse(source, output.String(), lines, room)
	if len(part.Text) == 0 {
		return part, nil
	}
	return withoutSecretFiles(ctx, node, part, room)
}

// withoutSecretFiles hides the quotations of files from Secrets.
func withoutSecretFiles(ctx context.Context, node access.Node, part Part, room int) (Part, error) {
	var files strings.Builder
	if err := node.Run(ctx, cloudconfig.SecretFilesScript, nil, &access.LimitedWriter{To: &files, Room: 16 << 20}); err != nil {
		return Part{}, err
	}
	hide := cloudconfig.HideQuotedFiles
	if part.Source == Bootstrap {
		hide = cloudconfig.HideSecretFiles
	}
	text, grown := LastBytes(hide(string(part.Text), files.String()), room)
	part.Text, part.Cut = []byte(text), part.Cut || grown
	return part, nil
}

// parse reads the output of a script.
func parse(source, output string, lines, room int) Part {
	output, cut := LastBytes(output, room)
	output, since := cutMark(output, sinceMark)
	output, cursor := cutMark(output, cursorMark)
	// The journal of a host also has the lines of its earlier machines. Further lines of a message begin with blanks, which sort before times.
	for output != "" && output < since {
		_, output, _ = strings.Cut(output, "\n")
	}
	text, grown := LastBytes(LastLines(Redact(output), lines), room)
	return Part{Source: source, Text: []byte(text), Cursor: cursor, Cut: cut || grown}
}

// cutMark removes a mark and its value from the end of the last line.
func cutMark(output, mark string) (rest, value string) {
	const longest = 500
	at := strings.LastIndex(output, mark)
	if at < 0 || len(output)-at > longest || strings.Count(output[at:], "\n") > 1 {
		return output, ""
	}
	return output[:at], strings.TrimSpace(output[at+len(mark):])
}
