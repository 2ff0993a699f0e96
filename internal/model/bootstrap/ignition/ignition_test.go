// SPDX-License-Identifier: Apache-2.0

package ignition

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/cputime"
)

var refusals = [][2]string{
	{"a: b\n hunter2: c", "line 2: it is not valid YAML"},
	{"a: *hunter2", "not valid YAML"},
	{"\nstorage: hunter2", "line 2: a value has the wrong type"},
	{"etcd: {version: hunter2}", "wrong type"},
	{"hunter2: a\nhunter2: b", "line 2: the key is repeated"},
	{"a: 1\nb: 1\nhunter2: 1\nd: 1\ne: 1", "line 2: the key is unknown, line 3: the key is unknown, and 2 more; correct it, or remove strict"},
	{"variant: fcos\nversion: 1.4.0", "Butane"},
	{"storage: {files: [{path: /a, contents: {local: hunter2}}]}", "files[0].contents.local: files of the management cluster are not read"},
	{"storage: {files: [{path: /a, contents: {remote: {url: 'ftp://u:hunter2@a'}}}]}", "line 1: invalid url"},
	{"storage: {files: [{path: /a, contents: {remote: {url: 'http://a:hunter2'}}}]}", "line 1: invalid url"},
	{"storage: {files: [{path: hunter2}]}", "path not absolute"},
	{"storage: {disks: [{device: /a, partitions: [{size: hunter2}]}]}", "10GiB"},
	{"systemd: {units: [{name: a.service, contents: '[hunter2] hunter2'}]}", "invalid unit content"},
	{"a: &a {remote: {url: 'data:,hunter2'}}\nstorage: {files: [{path: /a, contents: *a}]}", "without YAML aliases"},
	{"a: &a [*a]", "exceeds"},
	{"a: &a " + strings.Repeat("x", 10_000) + "\nb: [" + strings.Repeat("*a, ", 30) + "]", "exceeds"},
	{"storage: {files: [{path: /a, mode: 0, contents: {remote: {url: 'oem:///hunter2'}}}]}", "scheme oem cannot be written in version 3.3"},
	{"storage: {filesystems: [{name: b, path: /b}], files: [{path: /hunter2, mode: 0, filesystem: b}]}", "other than root"},
	{"storage: {files: [{path: /a/b, mode: 0}], links: [{path: /a, target: b}]}", "below one of storage.links"},
	{"storage: {files: [{path: /a, mode: 0}], links: [{path: /a, target: b}]}", "more than one of"},
	{"storage: {disks: [{device: /a, partitions: [{label: a}, {label: a}]}]}", "same label"},
}

func toVersion3(text string, strict bool) ([]byte, error) {
	config, _, err := Transpile(text, strict)
	if err != nil {
		return nil, err
	}
	return Encode(config, Version3)
}

func TestRefusalsHaveCausesAndNoValues(t *testing.T) {
	for _, test := range refusals {
		if _, err := toVersion3(test[0], true); err == nil || !strings.Contains(err.Error(), test[1]) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.100s: got %v, want %q", test[0], err, test[1])
		}
	}
}

func TestVersion3KeepsTheEffect(t *testing.T) {
	for _, test := range [][2]string{
		{"storage: {files: [{path: /a, contents: {inline: x}}, {path: //a, user: {id: 1}, contents: {inline: y}}, {path: /a, append: true, contents: {inline: z}}]}",
			`"files":[{"path":"/a","overwrite":true,"user":{"id":1},"mode":420,"contents":{"source":"data:,y"},"append":[{"source":"data:,z"}]}]`},
		{"storage: {files: [{path: /a, append: true}]}", `[{"path":"/a","mode":420,"append":[{"source":"data:,"}]}]`},
		{"systemd: {units: [{name: a.service, enable: true, contents: '[A]'}, {name: a.service, dropins: [{name: b.conf, contents: '[B]'}]}]}",
			`[{"contents":"[A]","dropins":[{"contents":"[B]","name":"b.conf"}],"enabled":true,"name":"a.service"}]`},
		{"passwd: {users: [{name: a, shell: /s, groups: [x]}, {name: a, groups: [z, z]}]}", `[{"groups":["z"],"name":"a","shell":"/s"}]`},
		{"networkd: {units: [{name: a.network, contents: '[A]'}]}", `"path":"/etc/systemd/network/a.network"`},
		{"ignition: {config: {append: [{source: 'data:,a'}]}}", `"merge":[{"source":"data:,a"}]`},
		{"storage: {disks: [{device: /a, wipe_table: true}, {device: /a, partitions: [{}]}]}", `[{"label":"disk1-part1"}],"wipeTable":true}]`},
		{"storage: {filesystems: [{mount: {device: /a, format: xfs, create: {force: true}}}]}", `[{"device":"/a","format":"xfs","wipeFilesystem":true}]`},
	} {
		if got, err := toVersion3(test[0], false); !strings.Contains(strings.ReplaceAll(string(got), `,"verification":{}`, ""), test[1]) {
			t.Errorf("%s: got %s, %v", test[0], got, err)
		}
	}
}

func FuzzTranspile(f *testing.F) {
	for _, test := range refusals {
		f.Add(test[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		var data []byte
		var err error
		if took := cputime.Of(func() { data, err = toVersion3(text, false) }); took > 5*time.Second {
			t.Errorf("it took %s", took)
		}
		if _, _, unreadable := Decode(data); err == nil && unreadable != nil || err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %s, %v", data, err)
		}
	})
}
