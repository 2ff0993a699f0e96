// SPDX-License-Identifier: Apache-2.0

package access

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// callScript runs the agent of a version, its first argument. Without one it ends with exitNoAgent, after the architecture and the
// size of an unfinished upload. Tests set SLIPWAY_ROOT.
const callScript = `file=${SLIPWAY_ROOT:-}` + protocol.Program + `.$1; shift
[ ! -x "$file" ] || [ ! -s "$file" ] || exec "$file" "$@"
echo "no agent: $(uname -m) $(stat -c %s "$file.part" 2>/dev/null || echo 0)" >&2; exit 76`

const exitNoAgent = 76

// ErrNoAgent distinguishes a living machine from one that does not answer.
var ErrNoAgent = errors.New("the machine answers, but cannot get the agent")

// sendScript has the arguments version, offset, size and SHA-256. It writes in parts, because etcd would wait behind a whole program in the
// disk's queue. The name of the version comes last, and units use the name without one.
const sendScript = `link=${SLIPWAY_ROOT:-}` + protocol.Program + `; file=$link.$1
umask 022; mkdir -p "${link%/*}" && exec 7<"${link%/*}" && flock -w 150 7 || exit
[ ! -x "$file" ] || [ ! -s "$file" ] || exec cat >/dev/null
timeout 120 dd of="$file.part" bs=1M seek="$2" iflag=fullblock oflag=seek_bytes,dsync conv=notrunc status=none || exit
[ "$(stat -c %s "$file.part")" -ge "$3" ] || { echo "it was cut off, and is continued" >&2; exit 1; }
[ "$(sha256sum <"$file.part" | cut -c 1-64)" = "$4" ] || { rm "$file.part"; echo "it was damaged, and is sent again" >&2; exit 1; }
! command -v restorecon >/dev/null || restorecon -R "${link%/*}"
chmod 0755 "$file.part" && usage=$("$file.part" 2>&1)
case $usage in *usage:*) ;; *) rm "$file.part"; echo "$usage; allow programs in /opt, and get a static one with slipway image build" >&2; exit 1 ;; esac
ln -f "$file.part" "$link" && mv "$file.part" "$file" && sync -d "${link%/*}" || exit
for other in "$link".*; do [ "$other" = "$file" ] || rm -f "$other"; done`

// sendTimeout limits one attempt to send the agent. The next one continues it.
const sendTimeout = 2 * time.Minute

// Agent runs slipway-host on nodes. A node that lacks this version gets it first, so the two sides never differ.
type Agent struct {
	Version string
	// Find returns the path of the program for an architecture, by Go's names.
	Find func(ctx context.Context, architecture string) (string, error)
}

// Call is a command of the agent.
type Call struct {
	Args []string
	// Input and Output may be nil.
	Input  *io.SectionReader
	Output io.Writer
	// Talk, if set, replaces both. It runs from the first output of the command until the connection is closed.
	Talk func(net.Conn)
	// Limit, if set, is the time for the command, without that for sending the agent.
	Limit time.Duration
}

// Run runs a command.
func (a Agent) Run(ctx context.Context, node Node, call Call) error {
	err := a.run(ctx, node, call)
	exit, ended := errors.AsType[*ExitError](err)
	if !ended || exit.Code != exitNoAgent {
		return err
	}
	fields := strings.Fields(exit.Output)
	if len(fields) < 2 {
		return err
	}
	offset, _ := strconv.ParseUint(fields[len(fields)-1], 10, 63)
	if err := a.send(ctx, node, fields[len(fields)-2], int64(offset)); err != nil {
		return fmt.Errorf("%w %s: %w", ErrNoAgent, protocol.Program, err)
	}
	return a.run(ctx, node, call)
}

// SendFor gives a node the agent if its bootstrap calls it.
func (a Agent) SendFor(ctx context.Context, node Node, steps []cloudconfig.Step) error {
	if !cloudconfig.NeedsAgent(steps) {
		return nil
	}
	return a.Run(ctx, node, Call{Args: []string{"present"}, Limit: time.Minute})
}

// Ask runs a command that answers in JSON.
func (a Agent) Ask(ctx context.Context, node Node, call Call, answer any) error {
	var output strings.Builder
	call.Output = &LimitedWriter{To: &output, Room: 8 << 20}
	if err := a.Run(ctx, node, call); err != nil {
		return err
	}
	// The files that a login shell reads can print lines before it.
	text := strings.TrimSpace(output.String())
	if err := json.Unmarshal([]byte(text[strings.LastIndex(text, "\n")+1:]), answer); err != nil {
		return fmt.Errorf("read the answer of the agent on %s: %w", node.Name, err)
	}
	return nil
}

func (a Agent) run(ctx context.Context, node Node, call Call) error {
	if call.Limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, call.Limit)
		defer cancel()
	}
	var input io.Reader
	if call.Input != nil {
		input = io.NewSectionReader(call.Input.Outer())
	}
	if call.Talk != nil {
		near, far := net.Pipe()
		defer far.Close()
		input, call.Output = far, &startingWriter{far, sync.OnceFunc(func() { go call.Talk(near) })}
	}
	if call.Output == nil {
		call.Output = io.Discard
	}
	return node.Run(ctx, callScript, input, call.Output, append([]string{a.shortVersion()}, call.Args...)...)
}

// startingWriter keeps all input from a machine without the agent, whose answer a failed write would hide.
type startingWriter struct {
	to    io.Writer
	start func()
}

func (w *startingWriter) Write(data []byte) (int, error) {
	w.start()
	return w.to.Write(data)
}

func (a Agent) shortVersion() string { return fmt.Sprintf("%.12s", a.Version) }

func (a Agent) send(ctx context.Context, node Node, machine string, offset int64) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	path, err := a.Find(ctx, strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64").Replace(machine))
	if err != nil {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, file)
	if err != nil {
		return err
	}
	offset = min(offset, size)
	return node.Run(ctx, sendScript, io.NewSectionReader(file, offset, size-offset), io.Discard,
		a.shortVersion(), fmt.Sprint(offset), fmt.Sprint(size), fmt.Sprintf("%x", hash.Sum(nil)))
}

// LimitedWriter keeps a machine from filling the memory or the disk of the controllers.
type LimitedWriter struct {
	To   io.Writer
	Room int64
}

func (w *LimitedWriter) Write(data []byte) (int, error) {
	w.Room -= int64(len(data))
	if w.Room < 0 {
		return 0, errors.New("the machine sends too much data")
	}
	return w.To.Write(data)
}
