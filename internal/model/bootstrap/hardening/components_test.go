// SPDX-License-Identifier: Apache-2.0

package hardening

import (
	"strings"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

func TestAuditLogForAPolicyOfTheClass(t *testing.T) {
	const folder = "/etc/kubernetes/control-plane"
	const policy = "audit-policy-file=" + folder + "/audit.yaml"
	for _, test := range []struct{ volume, flags, log string }{
		{classVolume, policy, auditFolder + "/audit.log"},
		{classVolume, policy + " audit-log-path=" + auditFolder + "/mine.log", auditFolder + "/mine.log"},
		{classVolume, policy + " audit-log-path=-", ""},
		{classVolume, policy + " audit-webhook-config-file=" + folder + "/hook", ""},
		{classVolume, "audit-policy-file=/etc/ssl/certs/audit.yaml", ""},
		{"own", policy, ""},
	} {
		var config bootstrapv1.ClusterConfiguration
		config.APIServer.ExtraVolumes = []bootstrapv1.HostPathMount{{Name: test.volume, HostPath: folder, MountPath: folder}}
		for flag := range strings.FieldsSeq(test.flags) {
			name, value, _ := strings.Cut(flag, "=")
			addFlag(&config.APIServer.ExtraArgs, name, value)
		}
		server, flags := WithKey.Components(config).APIServer, map[string]string{}
		for _, flag := range server.ExtraArgs {
			flags[flag.Name] = *flag.Value
		}
		logs := len(server.ExtraVolumes) == 2 && flags["audit-log-maxsize"] != ""
		if logs != (test.log != "") || logs && flags["audit-log-path"] != test.log || !strings.Contains(test.flags, flags["audit-policy-file"]) {
			t.Errorf("%s: got %v and %v", test.flags, flags, server.ExtraVolumes)
		}
	}
}

func TestResetsSeeThePatchOfAClass(t *testing.T) {
	spec := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: "/p/kubeletconfiguration+merge.json", Content: `{"shutdownGracePeriod":"5s"}`}}}
	if got := (Machine{OnHost: true}).kubeletResets(spec); got != "shutdownGracePeriodCriticalPods: 0s\n" {
		t.Errorf("got %q", got)
	}
}
