// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/encryption"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
)

// Saved is the content of a verified file.
type Saved struct {
	Manifest backup.Manifest
	// Objects are its Secrets, ConfigMaps and custom resources.
	Objects []*unstructured.Unstructured
	// Unreadable is set for a backup that only an API server can read, such as one with a user's own encryption.
	Unreadable error
}

// Check verifies a whole backup, or a file with clusters, and reads its objects into memory.
func Check(path string, key backup.Key) (Saved, error) {
	var values map[string][]byte
	contents, err := ReadBackup(path, key, func(from io.Reader) (err error) {
		values, err = localetcd.ReadSnapshot(os.TempDir(), from, isMovable)
		return err
	})
	if errors.Is(err, backup.ErrMoveNotBackup) {
		file, err := backup.ReadMove(path, key)
		manifest := backup.Manifest{Created: file.Created, Slipway: file.Slipway, ManagementClusterID: file.ManagementClusterID}
		return Saved{Manifest: manifest, Objects: file.Objects}, err
	} else if err != nil {
		return Saved{}, err
	}
	saved := Saved{Manifest: contents.Manifest, Unreadable: checkBackupFormat(contents)}
	if saved.Unreadable == nil {
		saved.Objects, saved.Unreadable = decodeObjects(contents.Files, values)
	}
	return saved, nil
}

// isMovable reports whether a key of etcd is that of a Secret, a ConfigMap or a custom resource, whose groups have a dot.
func isMovable(key string) bool {
	rest, found := strings.CutPrefix(key, "/registry/")
	group, _, _ := strings.Cut(rest, "/")
	builtIn := strings.HasSuffix(group, ".k8s.io")
	return found && (group == "secrets" || group == "configmaps" || strings.Contains(group, ".") && !builtIn)
}

// decodeObjects decrypts and parses values of etcd. The errors of the parsers are left out, because they may quote a Secret.
func decodeObjects(files, values map[string][]byte) (objects []*unstructured.Unstructured, _ error) {
	if err := encryption.DecryptSaved(files["encryption.yaml"], values); err != nil {
		return nil, err
	}
	for key, value := range values {
		object := &unstructured.Unstructured{}
		if object.UnmarshalJSON(value) != nil { // the API server stores its own kinds as protobuf
			typed, kind, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, nil)
			if err == nil {
				object.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
			}
			if err != nil {
				return nil, fmt.Errorf("%.200q is not an object", key)
			}
			object.SetGroupVersionKind(*kind)
		}
		objects = append(objects, object)
	}
	return objects, nil
}
