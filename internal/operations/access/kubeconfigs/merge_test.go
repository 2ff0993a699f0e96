// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const usersFile = `# my clusters
apiVersion: v1
kind: Config
current-context: work
unknown-field: kept
clusters:
- name: work
  cluster:
    server: https://work.example.com # through the VPN
    certificate-authority: certs/ca.crt
contexts:
- name: work
  context: {cluster: work, user: work}
users:
- name: work
  user: {token: mine}
`

// request is for a Cluster demo whose token is its UID.
func request(uid string, list ...string) Request {
	text := strings.NewReplacer("work", "source", "mine", uid, "certificate-authority:", "#").Replace(usersFile)
	return Request{Cluster: &metav1.ObjectMeta{Name: "demo", UID: types.UID(uid)}, Kubeconfig: []byte(text), List: list}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "config")
	check(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

func load(t *testing.T, list ...string) *clientcmdapi.Config {
	config, err := (&clientcmd.ClientConfigLoadingRules{Precedence: list}).Load()
	check(t, err)
	return config
}

// expect merges, and checks the result with the loader of kubectl.
func expect(t *testing.T, r Request, file, name, token string) {
	t.Helper()
	list := append(slices.Clone(r.List), file)
	current := load(t, list...).CurrentContext
	got, err := Merge(t.Context(), r)
	if err != nil || got.File != file || got.Context != name {
		t.Fatalf("got %+v, %v; want context %s in %s", got, err, name, file)
	}
	after := load(t, list...)
	c := after.Contexts[name]
	if after.CurrentContext != current || after.AuthInfos[c.AuthInfo].Token != token || after.Clusters[c.Cluster].Server != "https://source.example.com" {
		t.Fatalf("want token %s in context %s, and the current context %q:\n%s", token, name, current, read(t, file))
	}
}

func TestMergeKeepsEachLine(t *testing.T) {
	for _, text := range []string{usersFile, "", "# only a comment\n"} {
		file := write(t, text)
		expect(t, request("a", file), file, "demo", "a")
		first := read(t, file)
		for line := range strings.Lines(text) {
			if !strings.Contains(first, line) {
				t.Errorf("%q is missing in:\n%s", line, first)
			}
		}
		if expect(t, request("a", file), file, "demo", "a"); read(t, file) != first {
			t.Errorf("a second merge changes the file:\n%s", read(t, file))
		}
	}
	file := write(t, `{"kind": "Config", "apiVersion": "v1", "clusters": null, "users": []}`)
	if expect(t, request("a", file), file, "demo", "a"); !json.Valid([]byte(read(t, file))) {
		t.Error("the file is no longer JSON")
	}
}

func TestTakenNames(t *testing.T) {
	for _, text := range []string{strings.ReplaceAll(usersFile, "work", "demo"), "current-context: demo\n"} {
		first, other := write(t, ""), write(t, text)
		r := request("a", first, other)
		r.Overwrite = true
		expect(t, r, first, "demo-2", "a")
		r.List = []string{other}
		expect(t, r, other, "demo-2", "a")
	}
	file := write(t, usersFile)
	expect(t, request("a", file), file, "demo", "a")
	successor := request("b", file)
	expect(t, successor, file, "demo-2", "b")
	successor.Overwrite = true
	expect(t, successor, file, "demo", "b")
	successor.Name = "no"
	expect(t, successor, file, "no", "b")
}

func TestRenewalAfterAMoveKeepsEdits(t *testing.T) {
	file := write(t, usersFile)
	expect(t, request("a", file), file, "demo", "a")
	config := load(t, file)
	config.Contexts["renamed"] = config.Contexts["demo"]
	delete(config.Contexts, "demo")
	config.Contexts["renamed"].Namespace, config.Clusters["demo"].ProxyURL = "shop", "socks5://localhost:1080"
	check(t, clientcmd.WriteToFile(*config, file))
	moved := request("b", write(t, ""), file)
	moved.Cluster.SetAnnotations(map[string]string{clusterv1.OriginAnnotation: lifecycle.Origin(request("a").Cluster)})
	expect(t, moved, file, "renamed", "b")
	if config = load(t, file); config.Contexts["renamed"].Namespace == "" || config.Clusters["demo"].ProxyURL == "" {
		t.Errorf("edits are lost:\n%s", read(t, file))
	}
	config.Contexts["renamed"].AuthInfo = "work"
	check(t, clientcmd.WriteToFile(*config, file))
	expect(t, moved, file, "renamed", "mine")
}

func TestChoiceOfTheFile(t *testing.T) {
	home, generated, existing := t.TempDir(), write(t, usersFile), write(t, "")
	missing, last, link := filepath.Join(home, "missing"), filepath.Join(home, "last"), filepath.Join(home, "link")
	check(t, os.Symlink("dotfiles/config", link))
	for want, list := range map[string][]string{
		filepath.Join(home, ".kube", "config"): {generated}, existing: {generated, "", missing, existing, existing}, last: {missing, last}, link: {link},
	} {
		r := request("a", list...)
		r.Home, r.Generated = home, generated
		expect(t, r, want, "demo", "a")
		if info, err := os.Stat(want); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", want, info, err)
		}
	}
	if _, err := os.Readlink(link); err != nil || read(t, generated) != usersFile {
		t.Errorf("the link or the file of slipway up was replaced: %v", err)
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	withUser := func(user string) func(*Request) {
		return func(r *Request) { r.Kubeconfig = bytes.Replace(r.Kubeconfig, []byte("token: a"), []byte(user), 1) }
	}
	for want, change := range map[string]func(*Request){
		"line 1":          func(r *Request) { r.File = write(t, "users: [") },
		"several YAML":    func(r *Request) { r.File = write(t, usersFile+"---\n"+usersFile) },
		"anchor":          func(r *Request) { r.File = write(t, "x: &all [{name: a, user: {token: mine}}]\nusers: *all\n") },
		"read-only":       func(r *Request) { check(t, os.Chmod(r.File, 0o400)) },
		"config.lock":     func(r *Request) { check(t, os.WriteFile(r.File+".lock", nil, 0o600)) },
		"slipway up":      func(r *Request) { r.Generated = r.File },
		"is taken":        func(r *Request) { r.Name, r.Overwrite = "work", true },
		"runs a program":  withUser("exec: {command: login}"),
		"refers to files": withUser("tokenFile: token"),
	} {
		r := request("a")
		r.File = write(t, usersFile)
		change(&r)
		before := read(t, r.File)
		synctest.Test(t, func(t *testing.T) {
			if _, err := Merge(t.Context(), r); !strings.Contains(fmt.Sprint(err), want) || read(t, r.File) != before {
				t.Errorf("got %v, want %q and the same file", err, want)
			}
		})
	}
}

func TestConcurrentMerges(t *testing.T) {
	file := write(t, usersFile)
	var group sync.WaitGroup
	for _, uid := range []string{"a", "b", "c", "d"} {
		group.Go(func() {
			if _, err := Merge(t.Context(), request(uid, file)); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if len(load(t, file).Contexts) != 5 {
		t.Errorf("a context is lost:\n%s", read(t, file))
	}
}

func FuzzMerge(f *testing.F) {
	for _, text := range []string{usersFile, "", "{}", "---\n", "users: ~ # none\n", "contexts: [null, {name: demo}]"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		m := &merger{Request: request("a"), id: "a"}
		source, err := m.readSource()
		check(t, err)
		merged, err := m.merge(text, source)
		if err != nil {
			return
		}
		after, err := clientcmd.Load(merged)
		check(t, err)
		if c := after.Contexts[m.result.Context]; after.AuthInfos[c.AuthInfo] == nil || after.Clusters[c.Cluster] == nil {
			t.Errorf("the context is incomplete:\n%s", merged)
		}
	})
}
