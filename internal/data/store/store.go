// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

const (
	dataSuffix, infoSuffix = ".db.age", ".json"
	nameTime               = "20060102-150405"
	// The limits keep the server of one user from exhausting the controllers of all.
	maxInfoBytes = 2 << 20
	maxListBytes = 256 << 20
	maxFiles     = 20000
	maxSize      = 32 << 30
)

var validName = regexp.MustCompile(`^\d{8}-\d{6}-[a-z0-9]{4}$`)

// ErrDamaged reports that a file differs from the one that was saved.
var ErrDamaged = errors.New("damaged")

// files is a folder or a bucket. Paths have slashes.
type files interface {
	fmt.Stringer
	// list returns the names of the files in a folder, which need not exist.
	list(ctx context.Context, dir string) ([]string, error)
	// get returns fs.ErrNotExist for a missing file.
	get(ctx context.Context, path string, to io.Writer) error
	// getPart is get from an offset on. A length of 0 means all.
	getPart(ctx context.Context, path string, offset, length int64, to io.Writer) error
	// walk visits the files in a folder and below it.
	walk(ctx context.Context, dir string, visit func(path string, size int64) error) error
	// put creates the whole file or none. size is -1 if it is unknown.
	put(ctx context.Context, path string, from io.Reader, size int64) error
	remove(ctx context.Context, path string) error
	// removePartial frees the space of interrupted puts.
	removePartial(ctx context.Context, dir string) error
}

// Store is a place for the snapshots of clusters.
type Store struct {
	files files
	// namespace is the only one that may be used; empty for all.
	namespace string
	// patience is how long a transfer may make no progress.
	patience time.Duration
}

// String names the folder or the bucket.
func (s *Store) String() string { return s.files.String() }

func (s *Store) dirOf(cluster types.NamespacedName) (string, error) {
	if len(validation.IsDNS1123Label(cluster.Namespace))+len(validation.IsDNS1123Subdomain(cluster.Name)) > 0 {
		return "", fmt.Errorf("%q is not the namespace and name of a Cluster", cluster)
	}
	if s.namespace != "" && s.namespace != cluster.Namespace {
		return "", fmt.Errorf("a policy in namespace %s has no access to the snapshots of %s", s.namespace, cluster)
	}
	return cluster.String() + "/", nil
}

// List returns the snapshots of a cluster, newest first. It omits snapshots with a damaged description or without their data.
func (s *Store) List(ctx context.Context, cluster types.NamespacedName) ([]snapshots.Info, error) {
	list, _, err := s.Survey(ctx, cluster)
	return list, err
}

// Survey is List with an error for each omitted snapshot.
func (s *Store) Survey(ctx context.Context, cluster types.NamespacedName) (list []snapshots.Info, damaged []error, err error) {
	dir, names, err := s.names(ctx, cluster)
	if err != nil {
		return nil, nil, err
	}
	total := 0
	for _, file := range names {
		name, isInfo := strings.CutSuffix(file, infoSuffix)
		if !isInfo || !validName.MatchString(name) {
			continue
		}
		info, size, err := s.readInfo(ctx, dir, name)
		total += size
		switch {
		case errors.Is(err, fs.ErrNotExist): // it has just expired
		case errors.Is(err, ErrDamaged):
			damaged = append(damaged, err)
		case err != nil:
			return nil, nil, err
		case total > maxListBytes:
			return nil, nil, fmt.Errorf("%s: %w", s, errTooMany)
		case !slices.Contains(names, name+dataSuffix):
			damaged = append(damaged, s.damaged(name, "its file "+name+dataSuffix+" is missing"))
		default:
			list = append(list, info)
		}
	}
	slices.SortFunc(list, func(a, b snapshots.Info) int { return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.Name, a.Name)) })
	return list, damaged, nil
}

var errTooMany = errors.New("the cluster has too many files there; move old ones to another place")

func (s *Store) names(ctx context.Context, cluster types.NamespacedName) (string, []string, error) {
	dir, err := s.dirOf(cluster)
	if err != nil {
		return "", nil, err
	}
	var names []string
	err = s.call(ctx, func(ctx context.Context, _ func()) (err error) {
		names, err = s.files.list(ctx, dir)
		return err
	})
	if err != nil {
		return "", nil, err
	}
	return dir, names, nil
}

func (s *Store) damaged(name, how string) error {
	return fmt.Errorf("snapshot %s in %s is %w: %s; check the store, and use another snapshot of slipway snapshot list", name, s, ErrDamaged, how)
}

// readInfo also returns an estimate of the description's memory.
func (s *Store) readInfo(ctx context.Context, dir, name string) (info snapshots.Info, size int, err error) {
	from := s.open(ctx, dir+name+infoSuffix)
	defer from.Close()
	text, err := io.ReadAll(io.LimitReader(from, maxInfoBytes))
	if err != nil {
		return info, 0, err
	}
	// An editor may have added a byte order mark.
	parsed := json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), &info) == nil
	plausibleSize := info.Size > 0 && info.Size <= maxSize
	if !parsed || info.Name != name || !plausibleSize {
		return info, 0, s.damaged(name, name+infoSuffix+" is not its description (age -d may still open "+name+dataSuffix+")")
	}
	return info, len(text) + 16*bytes.Count(text, []byte(",")), nil
}

// Read writes the plain snapshot, which ends with etcd's checksum. After an error, the written bytes must not be used.
func (s *Store) Read(ctx context.Context, cluster types.NamespacedName, name string, to io.Writer, keys ...age.Identity) error {
	if len(keys) == 0 {
		return fmt.Errorf("snapshot %s is encrypted; pass the private key with --key, or name a keySecret in the policy", name)
	}
	return s.read(ctx, cluster, name, to, keys)
}

// Verify compares the file of a snapshot with the checksum in its description. With keys, it also decrypts the file.
func (s *Store) Verify(ctx context.Context, cluster types.NamespacedName, name string, keys ...age.Identity) error {
	return s.read(ctx, cluster, name, io.Discard, keys)
}

func (s *Store) read(ctx context.Context, cluster types.NamespacedName, name string, to io.Writer, keys []age.Identity) error {
	dir, err := s.dirOf(cluster)
	if err != nil {
		return err
	}
	missing := fmt.Errorf("%s has no snapshot %.80q of cluster %s; slipway snapshot list shows the names", s, name, cluster)
	if !validName.MatchString(name) {
		return missing
	}
	info, _, err := s.readInfo(ctx, dir, name)
	if err == nil {
		err = s.readData(ctx, dir, info, to, keys)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return missing
	}
	return err
}

func (s *Store) readData(ctx context.Context, dir string, info snapshots.Info, to io.Writer, keys []age.Identity) error {
	file, sum := s.open(ctx, dir+info.Name+dataSuffix), sha256.New()
	defer file.Close()
	// age adds its header, and 16 bytes to each 64 KiB.
	from := io.TeeReader(io.LimitReader(file, info.Size+info.Size/1024+maxInfoBytes), sum)
	header := make([]byte, len(info.Header))
	if _, err := io.ReadFull(from, header); err != nil || len(header) == 0 || !bytes.Equal(header, info.Header) {
		return cmp.Or(file.err, s.damaged(info.Name, "its header differs from its description"))
	}
	if _, err := age.DecryptHeader(info.Header, keys...); len(keys) > 0 && err != nil {
		return fmt.Errorf("the key does not open snapshot %s; use the private key of a recipient that the policy had at that time", info.Name)
	}
	from = io.MultiReader(bytes.NewReader(header), from)
	var err, writeErr error
	if len(keys) > 0 {
		from, err = age.Decrypt(from, keys...)
	}
	if err == nil {
		_, err = io.Copy(writerFunc(func(part []byte) (n int, _ error) {
			n, writeErr = to.Write(part)
			return n, writeErr
		}), from)
	}
	switch {
	case writeErr != nil:
		return fmt.Errorf("write snapshot %s: %w", info.Name, writeErr)
	case file.err != nil:
		return file.err
	case err != nil:
		return s.damaged(info.Name, "it cannot be decrypted") // age's error may quote the file
	case hex.EncodeToString(sum.Sum(nil)) != info.SHA256:
		return s.damaged(info.Name, "its checksum differs")
	}
	return nil
}
