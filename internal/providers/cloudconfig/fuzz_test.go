// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/cputime"
)

// FuzzParse checks that any input is parsed or rejected quickly and within the limits.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"#cloud-config\nruncmd:\n- kubeadm join\n- [systemctl, restart, x]\nbootcmd: [a]\n",
		"#cloud-config\nwrite_files:\n- &a {path: /x, content: y, permissions: '0640', owner: root:root, append: true}\n- *a\n- {path: /z, encoding: b64, content: eA==, defer: true}\n",
		"#cloud-config\nwrite_files:\n- {path: /x, encoding: gz+b64, content: H4sIAAAAAAAA/6oAAAAA//8BAAD//wAAAAAAAAAA}\n",
		"#cloud-config\nusers:\n- default\n- {name: a, sudo: 'ALL=(ALL) NOPASSWD:ALL', ssh_authorized_keys: [k], lock_passwd: false}\nntp: {servers: [x]}\n",
		"## template: jinja\n#cloud-config\nruncmd:\n- echo {{ ds.meta_data.local_hostname }} {{ v1[\"instance_id\"] }} {{ '{{' }} {# no #}\n- {%- raw -%} {{ x }} {% endraw %}\n",
		"## template: jinja\n{{ '}}' -}} \n#cloud-config\n",
		"#cloud-config\nx: &x [*x]\nwrite_files: *x\n",
		`{"ignition": {"version": "2.3.0"}, "storage": {"files": [{"filesystem": "root", "path": "/a", "contents": {"source": "data:;base64,eA=="}}]}}`,
		`{"ignition": {"version": "3.3.0"}, "passwd": {"users": [{"name": "a", "groups": ["b"]}]}, "systemd": {"units": [{"name": "a.service", "mask": true}]}}`,
		"{\"ignition\": {}}",
		"## template: jinja\n#cloud-config\nwrite_files: [{path: /a, content: '{{ v1.instance_id }}'}]\n",
		"#cloud-config\nusers: [default, {name: x}]\nruncmd: [[a, b], c]\n",
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var steps []Step
		var err error
		took := cputime.Of(func() {
			steps, err = ParseAnyFormat(text, Metadata{LocalHostname: "node", InstanceID: "id", Address: "10.0.0.1"})
		})
		if took > 5*time.Second {
			t.Errorf("it took %s", took)
		}
		if err == nil {
			Script(steps)
		}
		content := 0
		for _, step := range steps {
			if file, ok := step.(WriteFile); ok {
				content += len(file.Content)
			}
		}
		if content > maxContent || err != nil && (steps != nil || err.Error() == "") {
			t.Errorf("%d steps with %d bytes, %v", len(steps), content, err)
		}
	})
}
