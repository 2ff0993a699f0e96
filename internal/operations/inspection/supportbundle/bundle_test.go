// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

// plantedServer has the objects of testdata/planted.yaml. All its logs quote all secrets.
type plantedServer struct {
	client.Client
	objects []unstructured.Unstructured
	quotes  string
	// forbidden, hanging and failing are kinds. silent controllers answer no request for logs.
	forbidden, hanging, failing string
	silent                      bool
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newPlanted(t *testing.T) (*plantedServer, Options) {
	file, err := os.ReadFile("testdata/planted.yaml")
	must(t, err)
	s := &plantedServer{}
	_, text, _ := strings.Cut(string(file), "them.\n")
	text = regexp.MustCompile(`PLANT(64)?`).ReplaceAllStringFunc(text, func(form string) string {
		secret := fmt.Sprintf("planted%04d", len(s.quotes))
		if s.quotes += secret + " "; form == "PLANT" {
			return secret
		}
		return base64.StdEncoding.EncodeToString([]byte(secret))
	})
	must(t, yaml.Unmarshal([]byte(strings.ReplaceAll(text, "QUOTES", s.quotes)), &s.objects))
	for _, object := range s.objects {
		object.SetNamespace(cmp.Or(object.GetNamespace(), "team"))
	}
	home := t.TempDir()
	must(t, os.Mkdir(filepath.Join(home, "logs"), 0o700))
	for name, content := range map[string]string{
		"logs/slipway.log": "\x1b[2J\u009b" + s.quotes, "logs/slipway.log.1": "rotated\n", "logs/audit.log": "planted", "kubeconfig": "planted",
		"logs/etcd.log": strings.Repeat("planted ", 300<<10) + "\ndisk full\nruncmd[1]: planted\ntoken=planted\n",
	} {
		must(t, os.WriteFile(filepath.Join(home, name), []byte(content), 0o600))
	}
	t.Setenv("PATH", "") // no journal of this machine
	return s, Options{
		Server: &Server{Client: s, Get: s.get}, Namespace: "team", Cluster: "demo", Home: home, Tail: 100, MaxMachines: 5, MaxMiB: 1, Timeout: time.Minute,
		Status: func(context.Context) (string, error) { return s.quotes, nil }, Explain: func(e remedy.Explanation) string { return fmt.Sprint(e) },
	}
}

func (s *plantedServer) get(_ context.Context, path string) ([]byte, error) {
	if strings.Contains(path, "/log?") {
		return []byte("refused: " + s.quotes), nil
	}
	groups, resources := map[string]metav1.APIGroup{}, []metav1.APIResource{}
	for _, object := range s.objects {
		kind := object.GroupVersionKind()
		versions := []metav1.GroupVersionForDiscovery{{GroupVersion: object.GetAPIVersion(), Version: kind.Version}}
		if groups[kind.Group] = (metav1.APIGroup{Name: kind.Group, Versions: versions}); path == "/apis/"+object.GetAPIVersion() {
			resources = append(resources, metav1.APIResource{Name: kind.Kind, Kind: kind.Kind, Namespaced: true, Verbs: []string{"list"}})
		}
	}
	return json.Marshal(map[string]any{"groups": slices.Collect(maps.Values(groups)), "resources": resources, "gitVersion": "v1.37.1"})
}

func (s *plantedServer) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	namespace := (&client.ListOptions{}).ApplyOptions(options).Namespace
	if pods, ok := into.(*corev1.PodList); ok {
		status := corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: "main", RestartCount: 1}}}
		pods.Items = []corev1.Pod{{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "../pod"}, Status: status}}
		return nil
	}
	list := into.(*unstructured.UnstructuredList)
	switch list.GetKind() {
	case s.forbidden + "List":
		return apierrors.NewForbidden(corev1.Resource(s.forbidden), "", errors.New("no right"))
	case s.failing + "List":
		return errors.New("the webhook is down")
	case s.hanging + "List":
		<-ctx.Done()
		return ctx.Err()
	}
	for _, object := range s.objects {
		if object.GetKind()+"List" == list.GetKind() && (namespace == "" || namespace == object.GetNamespace()) {
			list.Items = append(list.Items, *object.DeepCopy())
		}
	}
	return nil
}

func (s *plantedServer) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) (err error) {
	if secret, ok := into.(*corev1.Secret); !ok {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(s.objects[len(s.objects)-1].Object, into)
	} else if !s.silent {
		answer := nodelogs.Answer{Parts: []nodelogs.Part{{Source: nodelogs.Bootstrap, Text: []byte("refused: " + s.quotes)}}, Problem: "lost: " + s.quotes}
		secret.Data[nodelogs.AnswerKey(0)], err = json.Marshal(answer)
	}
	return err
}

func (s *plantedServer) Create(context.Context, client.Object, ...client.CreateOption) error {
	return nil
}
func (s *plantedServer) Delete(context.Context, client.Object, ...client.DeleteOption) error {
	return nil
}
func (s *plantedServer) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

// collect expects texts in files, each as "FILE: TEXT", or "FILE" for one that must not exist.
func collect(t *testing.T, options Options, wanted ...string) (bundle Bundle) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { bundle = Collect(t.Context(), options) })
	for _, want := range wanted {
		name, text, exists := strings.Cut(want, ": ")
		if got, found := bundle.Files[name]; found != exists || !strings.Contains(got, text) {
			t.Errorf("want %q, got %.500q; missing: %.200q", want, got, bundle.Missing)
		}
	}
	return bundle
}

func TestPlantedSecretsStayOut(t *testing.T) {
	_, options := newPlanted(t)
	local := collect(t, options, "versions.txt: Kubernetes v1.37.1", "why/team/demo.txt: refused", "events/team.txt: refused", "events/team.txt: demo-gone",
		"objects/team/Cluster/demo.yaml: tier: production", "objects/team/KubeadmConfig/worker.yaml: /etc/license", "objects/team/Secret/ssh.yaml: ssh-privatekey",
		"objects/classes/ClusterClass/base.yaml: name: text", "objects/elsewhere/Cluster/other.yaml", "machines/team/stuck/bootstrap.log: refused",
		"management/slipway.log: rotated", "management/etcd.log: size)\ndisk full", "missing.txt: lost")
	options.Home, options.Namespace, options.Cluster = "", "", ""
	remote := collect(t, options, "management/kube-system/_._pod/main.previous.log: refused", "objects/elsewhere/Cluster/other.yaml: other")
	for _, bundle := range []Bundle{local, remote} {
		for name, text := range bundle.Files {
			if found := regexp.MustCompile(`(planted|cGxhbnRl|\x1b|\x{9b})\w*`).FindAllString(text, -1); found != nil {
				t.Errorf("%s has %q", name, found)
			}
		}
	}
}

func TestMissingPartsAreListed(t *testing.T) {
	const cluster, log = "objects/team/Cluster/demo.yaml: demo", "machines/team/stuck/bootstrap.log"
	s, options := newPlanted(t)
	options.MaxMachines = 1
	collect(t, options, log+": refused", "missing.txt: machines/team/ready: the limit of 1")
	s.hanging = "Event"
	collect(t, options, cluster, log+": refused", "missing.txt: events in team: the time has run out")
	s.silent = true
	collect(t, options, cluster, log, "missing.txt: the controllers do not answer")
	s.silent, s.failing = false, "KubeadmConfig"
	collect(t, options, cluster, log, "missing.txt: the webhook is down", "missing.txt: their logs can quote Secrets")
	s.failing, s.forbidden = "", "Secret"
	collect(t, options, cluster, log, "missing.txt: can still quote", "missing.txt: their logs can quote Secrets")
	s.objects[1].SetLabels(map[string]string{"a": strings.Repeat("x", 1<<20)})
	options.Namespace, options.Cluster = "", ""
	collect(t, options, cluster, "missing.txt: other.yaml: the limit of 1 MiB")
	options.Server, options.Unreachable = nil, errors.New("connection refused")
	collect(t, options, "management/etcd.log: disk full", "missing.txt: connection refused", "missing.txt: can still quote")
}

func TestArchiveIsPrivateAndReplacesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	must(t, CheckFile(path))
	_, err := Bundle{Files: map[string]string{"a": "b"}}.Write(path, time.Now())
	must(t, err)
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 || CheckFile(path) == nil || CheckFile(path+"/below") == nil {
		t.Errorf("got %v, %v", info, err)
	}
}
