// SPDX-License-Identifier: Apache-2.0

package rebooting

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestPatchFiles(t *testing.T) {
	for text, want := range map[string]string{
		"\uFEFFa\r\nb\r\n": "a\nb\n", "echo '$ä'": "echo '$ä'", " \n": "", "\xff\xfea\x00": "", strings.Repeat("a\r\n", 30000): "",
		"# a\rb\r": "# a\nb\n",
	} {
		command, err := ReadCommand(strings.NewReader(text))
		if err = cmp.Or(err, Request{Command: &command}.Validate()); (err != nil) != (want == "") || err == nil && command != want {
			t.Errorf("%.20q: got %.20q, %v", text, command, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, test := range []struct {
		request      Request
		record, want string
	}{
		{Request{}, "", "other providers cannot reboot"},
		{Request{Retry: true}, "", "without --retry"},
		{Request{Retry: true}, `{"id":"../a"}`, "is invalid; end the reboots with"},
		{Request{Cancel: true}, "{", "are canceled"},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{hostcare.RequestAnnotation: test.record}}}
		_, message, err := test.request.next(clustertree.Tree{Cluster: cluster, Machines: make([]clusterv1.Machine, 1)}, hostcare.Run{ID: "a"}, time.Now())
		if !strings.Contains(fmt.Sprint(message, err), test.want) {
			t.Errorf("%+v: got %q, %v", test, message, err)
		}
	}
}
