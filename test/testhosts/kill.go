// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"strings"
)

// Kill ends all processes of a container that runs Pods, as a loss of power would.
func Kill(ctx context.Context, container string) error {
	_, err := docker(ctx, nil, "kill", container)
	if err != nil && thaw(ctx, container) {
		return nil // the signal is pending
	}
	return err
}

// Remove kills such a container, and deletes it with its anonymous volumes.
func Remove(ctx context.Context, container string) error {
	arguments := []string{"rm", "--force", "--volumes", container}
	_, err := docker(ctx, nil, arguments...)
	if err != nil && thaw(ctx, container) {
		_, err = docker(ctx, nil, arguments...)
	}
	return err
}

// thaw reports whether a container had frozen processes. With cgroup v1 these survive SIGKILL, and so does the container.
// Backups freeze Pods, and runc does so for a moment when it starts one.
func thaw(ctx context.Context, container string) bool {
	const script = `frozen=$(find /host-cgroup/freezer -path "*$0*" -name freezer.state -exec grep -lv THAWED {} +)
[ -n "$frozen" ] && echo THAWED | tee $frozen`
	found, err := docker(ctx, nil, "inspect", "--format={{.Id}} {{.Image}}", container)
	if err != nil {
		return false
	}
	id, image, _ := strings.Cut(strings.TrimSpace(found), " ")
	_, err = docker(ctx, nil, "run", "--rm", "--network=none", "--cgroupns=host", "--userns=host", "--security-opt=apparmor=unconfined",
		"--volume=/sys/fs/cgroup:/host-cgroup", "--entrypoint=sh", image, "-c", script, id)
	return err == nil
}
