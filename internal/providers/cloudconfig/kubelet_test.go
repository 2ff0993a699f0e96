// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	noController = `E0102 03:04:05.123456     211 kubelet.go:1700] "Failed to start ContainerManager" err="openat2 /sys/fs/cgroup/kubepods.slice/pids.max: no such file or directory"`
	noConfig     = `E0102 03:04:05.123456     211 run.go:72] "command failed" err="failed to load kubelet config file"`
)

// kubeletRuns returns the journal of a kubelet that prints these lines and exits, at each of the times.
func kubeletRuns(output string, seconds ...int) []string {
	var journal []string
	for _, at := range seconds {
		for line := range strings.Lines(output) {
			journal = append(journal, fmt.Sprintf("%d.100000 node kubelet[%d]: %s", at, at+100, strings.TrimSpace(line)))
		}
		journal = append(journal,
			fmt.Sprintf("%d.200000 node systemd[1]: kubelet.service: Main process exited, code=exited, status=1/FAILURE", at),
			fmt.Sprintf("%d.300000 node systemd[1]: kubelet.service: Failed with result 'exit-code'.", at))
	}
	return journal
}

// The configuration is written at second 100, and the journal is read at second 160.
func TestKubeletError(t *testing.T) {
	const (
		harmless = `E0102 03:04:05.000001 211 reflector.go:1] "Failed to watch" err="connection refused"`
		want     = `"Failed to start ContainerManager" err="openat2 /sys/fs/cgroup/kubepods.slice/pids.max: no such file or directory"`
	)
	for name, test := range map[string]struct {
		journal []string
		want    string
	}{
		"loop":                        {kubeletRuns(harmless+"\n"+noController, 158, 159), want},
		"slow loop":                   {kubeletRuns(noController, 105, 130), want},
		"errors of the next run":      {append(kubeletRuns(noController, 158, 159), "160.000000 node kubelet[7]: "+harmless), want},
		"one exit":                    {kubeletRuns(noController, 159), ""},
		"recovered":                   {kubeletRuns(noController, 140, 141, 142), ""},
		"waited for its config":       {append(kubeletRuns(noConfig, 99, 100), kubeletRuns(noController, 159)...), ""},
		"no output":                   {kubeletRuns("", 158, 159), "code=exited, status=1/FAILURE"},
		"panic":                       {kubeletRuns("panic: nil map\ngoroutine 1 [running]:", 158, 159), "panic: nil map"},
		"JSON":                        {kubeletRuns(`{"ts":1.5,"caller":"a.go:1","msg":"command failed","err":"no"}`, 158, 159), `"msg":"command failed","err":"no"`},
		"token":                       {kubeletRuns("Error: cannot use abcdef.0123456789abcdef", 158, 159), "Error: cannot use [redacted]"},
		"value of a flag":             {kubeletRuns(`Error: invalid argument \"hunter2\" for \"--max-pods\" flag: parsing \"hunter2\": invalid syntax`, 158, 159), `Error: invalid value for --max-pods`},
		"long":                        {kubeletRuns("Error: "+strings.Repeat("ä", 900), 158, 159), "Error: " + strings.Repeat("ä", 493) + " ..."},
		"kubelet that quotes systemd": {[]string{"158.1 node kubelet[7]: Main process exited, x", "159.1 node kubelet[7]: Main process exited, x"}, ""},
	} {
		if got := kubeletError(test.journal, time.Unix(100, 0), time.Unix(160, 0)); got != test.want {
			t.Errorf("%s: the error is %q, want %q", name, got, test.want)
		}
	}
}

func FuzzKubeletError(f *testing.F) {
	f.Add(strings.Join(kubeletRuns(noController, 158, 159), "\n"))
	f.Fuzz(func(t *testing.T, journal string) {
		got := kubeletError(strings.Split(journal, "\n"), time.Unix(100, 0), time.Unix(160, 0))
		if len([]rune(got)) > longestKubeletError+len(" ...") || strings.ContainsAny(got, "\n\x1b") {
			t.Errorf("the error is %q", got)
		}
	})
}
