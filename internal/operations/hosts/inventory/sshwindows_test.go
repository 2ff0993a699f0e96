// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/system/platform"
)

func TestSSHConfigurationOnWindows(t *testing.T) {
	platform.System = "windows"
	defer func() { platform.System = runtime.GOOS }()
	t.Setenv("ProgramData", `D:\Data`)
	config := sshConfig{home: "C:/Users/Ann Lee", accountHome: "C:/Users/Ann Lee", account: localAccount(`OFFICE\Ann`)}
	s, err := config.parse(destination{address: "one"}, strings.Join([]string{
		`user office\ann`, "hostname one", "port 22", `identityfile ~\.ssh\rack`, "identityfile /e/keys/rack",
		`userknownhostsfile C:\Users\Ann Lee/.ssh/known_hosts C:\Users\Ann Lee/.ssh/more`,
		`globalknownhostsfile __PROGRAMDATA__\ssh/first __PROGRAMDATA__\ssh/second`,
	}, "\r\n"))
	want := []string{
		"C:/Users/Ann Lee/.ssh/rack", "e:/keys/rack", "C:/Users/Ann Lee/.ssh/known_hosts", "C:/Users/Ann Lee/.ssh/more", "D:/Data/ssh/first", "D:/Data/ssh/second",
	}
	if err != nil || s.user != "ann" || !s.defaultUser || !slices.Equal(slices.Concat(s.identityFiles, s.knownHosts), want) {
		t.Errorf("%+v, %v", s, err)
	}
}
