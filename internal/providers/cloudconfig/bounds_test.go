// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/cputime"
)

// gzipZeros returns size MiB of zeros, compressed and base64-encoded.
func gzipZeros(t testing.TB, size int) string {
	t.Helper()
	var raw bytes.Buffer
	writer := gzip.NewWriter(&raw)
	chunk := make([]byte, 1<<20)
	for range size {
		if _, err := writer.Write(chunk); err != nil {
			t.Fatal(err)
		}
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(raw.Bytes())
}

// Bootstrap data of a Secret's maximum size is parsed or rejected quickly and with little memory.
func TestBootstrapDataLimits(t *testing.T) {
	const size = 1 << 20
	const jinja = "## template: jinja\n#cloud-config\n"
	fill := func(head, text string) string { return head + strings.Repeat(text, (size-len(head))/len(text)) }
	file := "- &a {path: /x, encoding: gz+b64, content: " + gzipZeros(t, 15) + "}\n"
	for name, test := range map[string]struct{ text, want string }{
		"one packed file often":   {fill("#cloud-config\nwrite_files:\n"+file, "- *a\n"), "write_files"},
		"many packed files":       {fill("#cloud-config\nwrite_files:\n", strings.ReplaceAll(file, "&a ", "")), "write_files"},
		"many commands":           {fill("#cloud-config\nruncmd:\n", "- a\n"), "runcmd"},
		"aliases of aliases":      {"#cloud-config\nwrite_files:\n- &a {path: /x, content: x}\nx: [" + fill("", "*a,") + "]\n", ""},
		"deep lists":              {fill("#cloud-config\nruncmd: ", "["), "YAML"},
		"deep blocks":             {fill("#cloud-config\nruncmd: ", "- "), ""},
		"Jinja literals":          {fill(jinja+"x: ", "{{''}}"), ""},
		"Jinja, never closed":     {fill(jinja+"x: ", "{{'"), "line 3"},
		"Jinja comments":          {fill(jinja+"x: ", "{##}"), ""},
		"Jinja raw":               {fill(jinja+"x: ", "{%raw%}{%endraw%}"), ""},
		"Jinja, raw never closed": {fill(jinja+"x: ", "{%raw%}"), "endraw"},
		"Jinja on many lines":     {fill(jinja, "#{{''}}\n") + "{{ x }}", "line"},
		"a long expression":       {jinja + "x: {{ " + fill("", "a") + " }}", "line 3"},
	} {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			var steps []Step
			var err error
			took := cputime.Of(func() { steps, err = Parse([]byte(test.text), Metadata{LocalHostname: strings.Repeat("h", 63)}) })
			runtime.ReadMemStats(&after)
			used := (after.TotalAlloc - before.TotalAlloc) >> 20
			t.Logf("%s, %d MiB, %d steps, %.200v", took, used, len(steps), err)
			if took > 5*time.Second || used > 512 {
				t.Errorf("it took %s and %d MiB", took, used)
			}
			if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("the error is %.300v, want one with %q", err, test.want)
			}
			if err != nil && len(err.Error()) > 1000 {
				t.Errorf("the error has %d characters", len(err.Error()))
			}
		})
	}
}
