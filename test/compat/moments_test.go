// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

const momentsInside = "moments.json"

// An album has the moments at which a version was in the middle of some work. Its types are those of this package, so that no change
// of the program changes its format.
type album struct {
	// Objects has each state of an object once.
	Objects []*unstructured.Unstructured
	Moments []moment

	known map[string]int
}

// A moment is all that a later version finds when it takes over.
type moment struct {
	Name string
	Now  time.Time
	// Kind is the kind of record or of move, and Key the object that has it.
	Kind string
	Key  types.NamespacedName
	// APIs has the objects of each API server, as positions in album.Objects.
	APIs map[string][]int
	// Outside is empty for a move.
	Outside outside `json:",omitzero"`
	// Disks is set for a VolumeTask.
	Disks *disks `json:",omitempty"`
}

func (a *album) add(t *testing.T, m moment, apis map[string][]*unstructured.Unstructured) {
	t.Helper()
	if a.known == nil {
		a.known = map[string]int{}
	}
	m.APIs = map[string][]int{}
	for name, objects := range apis {
		for _, object := range objects {
			text, err := object.MarshalJSON()
			must(t, err)
			if _, seen := a.known[string(text)]; !seen {
				a.known[string(text)], a.Objects = len(a.Objects), append(a.Objects, object.DeepCopy())
			}
			m.APIs[name] = append(m.APIs[name], a.known[string(text)])
		}
	}
	a.Moments = append(a.Moments, m)
}

func (a *album) objects(m moment, api string) []*unstructured.Unstructured {
	var objects []*unstructured.Unstructured
	for _, at := range m.APIs[api] {
		objects = append(objects, a.Objects[at].DeepCopy())
	}
	return objects
}

// checkAlbums compares the facts that the present tree finds in each album of a folder with the facts that its own version found.
func checkAlbums(t *testing.T, folder string, recordAlbum func() *album, facts func(*testing.T, *album, moment) []fact) {
	if *record != "" {
		inside := t.TempDir()
		text, err := json.Marshal(recordAlbum())
		must(t, err)
		must(t, os.WriteFile(filepath.Join(inside, momentsInside), text, 0o600))
		must(t, os.MkdirAll(folder, 0o755))
		must(t, pack(inside, filepath.Join(folder, *record+archiveSuffix)))
	}
	eachVersion(t, folder, archiveSuffix, func(t *testing.T, version string) {
		path, inside := filepath.Join(folder, version), t.TempDir()
		must(t, unpack(path+archiveSuffix, inside))
		var a album
		readJSON(t, filepath.Join(inside, momentsInside), &a)
		var present []fact
		for _, m := range a.Moments {
			for _, one := range facts(t, &a, m) {
				present = append(present, fact{momentSubject + m.Name + ", " + one.subject, one.value})
			}
		}
		if version == *record {
			must(t, os.WriteFile(path+".txt", []byte(formatFacts(present)), 0o644))
		}
		for _, message := range lostSince(t, path+".txt", present) {
			t.Errorf("the work of %s does not continue as it did: %s", version, message)
		}
	})
}

// emptyAPI returns an API in memory with the present CRDs. Its forks share caches, so each test needs its own.
func emptyAPI(t *testing.T) *apistore.Store {
	t.Helper()
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme,
		addonsv1.AddToScheme, infrav1.AddToScheme, hostsv1.AddToScheme, etcdv1.AddToScheme, runtimev1.AddToScheme, configv1.AddToScheme,
		storagev1.AddToScheme)
	must(t, builder.AddToScheme(scheme))
	definitions, err := deploy.CRDs()
	must(t, err)
	empty, err := apistore.New("later", scheme, time.Now, definitions)
	must(t, err)
	return empty
}

func filled(empty *apistore.Store, now func() time.Time, objects []*unstructured.Unstructured) *apistore.Store {
	api := empty.Fork(now)
	for _, object := range objects {
		api.Load(object)
	}
	return api
}

// contentOf leaves out the CRDs, which each version installs itself.
func contentOf(api *apistore.Store) []*unstructured.Unstructured {
	var objects []*unstructured.Unstructured
	for _, kind := range api.Kinds() {
		if kind.Kind != "CustomResourceDefinition" {
			objects = append(objects, api.All(kind)...)
		}
	}
	return objects
}

// listOf joins texts without regard to their order and repetitions.
func listOf(texts []string) string {
	if len(texts) == 0 {
		return "nothing"
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(texts))), "; ")
}
