// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"
	"k8s.io/apimachinery/pkg/types"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// OpenStore returns the store at a path or a URL, for a person without a management cluster. The credentials are in variables.
func OpenStore(place string, getenv func(string) string) (*store.Store, error) {
	if !strings.Contains(place, "://") {
		return store.Folder(place), nil
	}
	address, err := url.Parse(place)
	isHTTP := err == nil && (address.Scheme == "http" || address.Scheme == "https")
	if !isHTTP || address.User != nil || strings.Trim(address.Path, "/") == "" {
		return nil, operations.UsageErrorf("--store: write a folder, or a bucket like https://s3.example.com/BUCKET/PREFIX, without a password")
	}
	spec := etcdv1.S3Store{Endpoint: address.Scheme + "://" + address.Host, Region: getenv("AWS_REGION")}
	spec.Bucket, spec.Prefix, _ = strings.Cut(strings.Trim(address.Path, "/"), "/")
	entries := map[string][]byte{}
	for _, name := range []string{store.AccessKeyEntry, store.SecretKeyEntry, store.SessionTokenEntry} {
		entries[name] = []byte(getenv(name))
	}
	if bundle := getenv("AWS_CA_BUNDLE"); bundle != "" {
		if entries[store.AuthorityEntry], err = os.ReadFile(bundle); err != nil {
			return nil, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
	}
	return store.Bucket(spec, entries)
}

// Verify checks one snapshot, or all if the name is empty, and reports each intact one. A cluster without snapshots is an error.
func Verify(ctx context.Context, from *store.Store, cluster types.NamespacedName, name string, keys []age.Identity, intact func(name string)) error {
	var problems []error
	names := []string{name}
	if name == "" {
		list, damaged, err := from.Survey(ctx, cluster)
		if err != nil {
			return err
		}
		names, problems = nil, damaged
		for _, info := range list {
			names = append(names, info.Name)
		}
	}
	if len(names)+len(problems) == 0 {
		return fmt.Errorf("%s has no snapshots of cluster %s; check the name and the namespace", from, cluster)
	}
	for _, name := range names {
		err := from.Verify(ctx, cluster, name, keys...)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			problems = append(problems, err)
		} else {
			intact(name)
		}
	}
	return errors.Join(problems...)
}

// Export writes a decrypted snapshot to a new file that only its owner can read. The file appears when it is complete and verified.
func Export(ctx context.Context, from *store.Store, cluster types.NamespacedName, name string, keys []age.Identity, path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("--output-file: %s exists and is not overwritten; choose another path", path)
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".partial-")
	if err != nil {
		return fmt.Errorf("--output-file: %w; choose a path that you may write to", err)
	}
	platform.KeepPrivate(file)
	defer func() { _ = os.Remove(file.Name()) }()
	if err := errors.Join(from.Read(ctx, cluster, name, file, keys...), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
