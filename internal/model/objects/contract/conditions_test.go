// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func oldObject(t *testing.T, status string) *Object {
	t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte("kind: RackMachine\nstatus: "+status), object); err != nil {
		t.Fatal(err)
	}
	return &Object{Unstructured: object, Contract: V1Beta1}
}

func TestMirrorOfTheOlderContract(t *testing.T) {
	const ready = `conditions: [{type: Ready, status: "True"}]`
	for _, test := range []struct{ status, problem, want string }{
		{`{` + ready + `}`, "", "True Ready: "},
		{`{` + ready + `, v1beta2: {conditions: [{type: Ready, status: "False", reason: Hot, message: 90 degrees}]}}`, "", "False Hot: 90 degrees"},
		{`{` + ready + `, v1beta2: {conditions: [{type: Paused, status: "False"}]}}`, "", "True Ready: "},
		{`{` + ready + `, failureReason: UpdateError, failureMessage: it is gone}`, "", "False TerminalFailure: UpdateError: it is gone"},
		{`{failureMessage: it is gone}`, "", "False TerminalFailure: UnknownError: it is gone"},
		{`{ready: false}`, "it has crashed", "False ProviderUnavailable: it has crashed"},
		{`{ready: true, ` + ready + `}`, "it has crashed", "True Ready: "},
	} {
		object := oldObject(t, test.status)
		object.ProviderProblem = test.problem
		mirror, _ := object.Mirror("Ready", "InfrastructureReady")
		if got := fmt.Sprintf("%s %s: %s", mirror.Status, mirror.Reason, mirror.Message); got != test.want {
			t.Errorf("%s: got %q, want %q", test.status, got, test.want)
		}
	}
}

func TestLongFailureFitsTheAPI(t *testing.T) {
	failure := oldObject(t, "{failureReason: x, failureMessage: x"+strings.Repeat("ä", 100_000)+"}").Failure()
	if len(failure.Message) > maxFailureLength || !utf8.ValidString(failure.Message) {
		t.Errorf("the message has %d bytes", len(failure.Message))
	}
}
