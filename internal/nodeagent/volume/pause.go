// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	// pauseFolder is in memory, so a reboot ends its records together with the freezes. The cleaning of a host removes its parent.
	// Its lock allows one pause at a time.
	pauseFolder = "/run/slipway/freeze"
	// After a pause the machine waits recovery times as long, up to longestRecovery. Two pauses would otherwise be one for a probe.
	recovery, longestRecovery = 3, time.Minute
	shell                     = "/bin/sh"
)

var errThawed = errors.New("another program has thawed a Pod during the pause; try again, or choose the consistency Stop or Commands")

// detach runs a command as a unit of systemd, which outlasts the agent and its session. A unit gets nothing of the agent's environment.
func (s *session) detach(purpose string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	unit := "--unit=slipway-" + purpose + "-" + strings.ToLower(rand.Text()[:10])
	start := []string{s.program("systemd-run"), "--quiet", "--collect", "--service-type=exec", "--setenv=" + node.PlainLocale, unit}
	_, err := node.Linux{}.Exec(ctx, nil, append(start, args...)...)
	if err != nil {
		return fmt.Errorf("start the unit for the %s: %w; check systemd, or choose the consistency Stop or Commands", purpose, err)
	}
	return nil
}

// takeTurn waits until the machine may pause Pods again. It first ends the pause of a killed job, whose unit may be late.
func (s *session) takeTurn(ctx context.Context) (turn *os.File, err error) {
	if err := os.MkdirAll(s.root+pauseFolder, 0o700); err != nil {
		return nil, err
	}
	if err := await(ctx, func() bool { turn = tryLock(s.root + pauseFolder); return turn != nil }); err != nil {
		return nil, err
	}
	earlier, err := filepath.Glob(turn.Name() + "/pause-*")
	for _, folder := range earlier {
		if _, missing := os.Stat(folder + "/ended"); missing != nil {
			_, _ = node.Linux{}.Exec(ctx, nil, shell, folder+"/thaw") // it fails for a Pod that has ended
		}
		if err = cmp.Or(err, ctx.Err()); err == nil {
			err = os.RemoveAll(folder)
		}
	}
	if next, missing := os.Stat(turn.Name() + "/next"); missing == nil && err == nil {
		until := time.Now().Add(min(time.Until(next.ModTime()), longestRecovery))
		err = await(ctx, func() bool { return time.Now().After(until) })
	}
	if err != nil {
		return nil, errors.Join(err, turn.Close())
	}
	return turn, nil
}

func await(ctx context.Context, done func() bool) error {
	for delay := time.Millisecond; !done(); delay = min(2*delay, 50*time.Millisecond) {
		time.Sleep(delay)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// pause has frozen Pods. A unit of systemd waits for the lock of its folder until the deadline, and then runs its script, which thaws them.
// systemd also runs the script if that unit is killed or stopped.
type pause struct {
	folder, script *os.File
	pods           []freezer

	mutex sync.Mutex
	// own leaves out the Pods that were frozen before.
	own          []freezer
	began, ended time.Time
}

// arm needs the machine's turn.
func (s *session) arm(ctx context.Context) (p *pause, err error) {
	p = &pause{}
	if p.folder, err = lock(ctx, s.root+pauseFolder+"/pause-"+rand.Text()); err != nil {
		return nil, err
	}
	if p.script, err = os.OpenFile(p.folder.Name()+"/thaw", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err == nil {
		_, err = fmt.Fprintf(p.script, "echo >'%s/ended'\n", p.folder.Name())
	}
	if err = cmp.Or(err, p.delayNext(s.Freeze.For*(1+recovery))); err == nil {
		err = s.detach("thaw", "--property=ExecStopPost=-"+shell+" "+p.script.Name(), "--property=SuccessExitStatus=1",
			"flock", fmt.Sprintf("--timeout=%.3f", s.Freeze.For.Seconds()), p.folder.Name(), "true")
	}
	if err != nil {
		return nil, errors.Join(err, p.end())
	}
	return p, nil
}

func (p *pause) delayNext(by time.Duration) error {
	path, next := filepath.Dir(p.folder.Name())+"/next", time.Now().Add(by)
	return cmp.Or(os.WriteFile(path, nil, 0o600), os.Chtimes(path, next, next))
}

// freeze adds Pods, and returns when all their processes have stopped.
func (p *pause) freeze(ctx context.Context, pods []freezer) (err error) {
	for _, pod := range pods {
		if !slices.Contains(p.pods, pod) {
			if err := p.add(pod); err != nil {
				return err
			}
		}
	}
	return cmp.Or(await(ctx, func() bool {
		err = p.repeat()
		return err != nil || !slices.ContainsFunc(p.pods, func(pod freezer) bool { return !pod.isFrozen() })
	}), err)
}

// repeat renews the requests to cgroup v1, which would wait forever for a process that it has asked during a vfork.
func (p *pause) repeat() error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if err := p.check(); err != nil || !p.ended.IsZero() {
		return cmp.Or(err, errThawed)
	}
	for _, pod := range p.own {
		if pod.v1 && !pod.isFrozen() {
			_ = pod.set(true) // the first request still holds
		}
	}
	return nil
}

// add writes the thaw down before it freezes.
func (p *pause) add(pod freezer) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if err := p.check(); err != nil || !p.ended.IsZero() {
		return cmp.Or(err, errThawed)
	}
	p.pods = append(p.pods, pod)
	if pod.isSet() {
		return nil
	}
	path, value := pod.control(false)
	if _, err := fmt.Fprintf(p.script, "echo %s >'%s'\n", value, strings.ReplaceAll(path, "'", `'\''`)); err != nil {
		return err
	}
	p.own = append(p.own, pod)
	if p.began.IsZero() {
		p.began = time.Now()
	}
	if err := pod.set(true); err != nil {
		return fmt.Errorf("freeze a Pod: %w; choose the consistency Stop or Commands", err)
	}
	return nil
}

// check fails if a Pod may have run since its freeze. No Pod is frozen twice in a pause, so no thaw stays unnoticed.
func (p *pause) check() error {
	if _, err := os.Stat(p.folder.Name() + "/ended"); err == nil || slices.ContainsFunc(p.pods, func(pod freezer) bool { return !pod.isSet() }) {
		return errThawed
	}
	return nil
}

// end thaws, and can be called again. It empties the script only after a success.
func (p *pause) end() (err error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if !p.ended.IsZero() {
		return nil
	}
	for _, pod := range p.own {
		err = errors.Join(err, pod.set(false))
	}
	p.ended = time.Now()
	if p.began.IsZero() {
		p.began = p.ended
	}
	if err == nil {
		err = p.script.Truncate(0)
	}
	return errors.Join(err, p.delayNext(recovery*p.ended.Sub(p.began)), p.script.Close(), p.folder.Close())
}
