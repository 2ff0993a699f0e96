// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const recorded = `{"Action":"build-output","Output":"b.go:1: undefined\n"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"=== RUN   TestGood\n"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"    a_test.go:1: noise\n"}
{"Action":"pass","Package":"a","Test":"TestGood"}
{"Action":"output","Package":"a","Test":"TestServer","Output":"    a_test.go:2: needs a server\n"}
{"Action":"output","Package":"a","Test":"TestServer","Output":"--- SKIP: TestServer (0.00s)\n"}
{"Action":"skip","Package":"a","Test":"TestServer"}
{"Action":"output","Package":"a","Test":"TestBad","Output":"    a_test.go:3: wrong\n"}
{"Action":"output","Package":"a","Test":"TestBad","Output":"--- FAIL: TestBad (0.00s)\n"}
{"Action":"fail","Package":"a","Test":"TestBad"}
{"Action":"output","Package":"a","Test":"TestEndless","Output":"panic: test timed out\n"}
{"Action":"output","Package":"a","Output":"FAIL\ta\t1s\n"}
{"Action":"fail","Package":"a"}
not JSON
`

func TestShowsFailuresAndSkips(t *testing.T) {
	var out strings.Builder
	results := follow(strings.NewReader(recorded), &out, false)
	printSkipped(&out, results)
	const want = "b.go:1: undefined\n    a_test.go:3: wrong\n--- FAIL: TestBad (0.00s)\nFAIL\ta\t1s\npanic: test timed out\nnot JSON\n" +
		"SKIPPED: needs a server\n    a: TestServer\n"
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
	if got, want := counts(results), "1 passed, 2 failed, 1 skipped"; got != want {
		t.Errorf("the counts are %q, want %q", got, want)
	}
	if got, want := counts([]result{{Package: "a"}, {Package: "b", Failed: true}}), "0 passed, 1 failed, 0 skipped"; got != want {
		t.Errorf("a package that does not compile counts as %q, want %q", got, want)
	}
	out.Reset()
	if printSkipped(&out, append(results, result{Package: "a", Test: "TestServer"})); out.Len() > 0 {
		t.Errorf("a test that another run has passed is listed: %s", &out)
	}
}
