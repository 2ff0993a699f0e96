// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

// SaveTimeout limits Save. An older file without a description is therefore left over from a killed process.
const SaveTimeout = 2 * time.Hour

// Save stores the stream of an etcd snapshot, and reads it back. It returns info with the fields that follow from the file.
func (s *Store) Save(ctx context.Context, cluster types.NamespacedName, info snapshots.Info, from io.Reader, to backup.Recipients) (snapshots.Info, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, SaveTimeout, fmt.Errorf("the snapshot took more than %s; check the connections to etcd and %s", SaveTimeout, s))
	defer cancel()
	dir, err := s.removeLeftovers(ctx, cluster, info.Time)
	if err != nil {
		return info, err
	}
	plain, size, err := s.spool(ctx, from)
	if err != nil {
		return info, err
	}
	defer plain.Close()
	if info.Revision, err = etcdfiles.CheckSnapshot(plain, size); err != nil {
		return info, fmt.Errorf("the snapshot that etcd sent is %w: %w; if this repeats, replace the Machine of that member", ErrDamaged, err)
	}
	info.Name, info.Size = info.Time.UTC().Format(nameTime)+"-"+strings.ToLower(rand.Text()[:4]), size
	key, err := s.putEncrypted(ctx, dir, &info, io.NewSectionReader(plain, 0, size), to)
	if err != nil {
		return info, err
	}
	if err = s.readData(ctx, dir, info, io.Discard, key); err == nil {
		err = s.putInfo(ctx, dir, info)
	}
	if err != nil {
		_ = s.Remove(ctx, cluster, info.Name) // otherwise a later Save removes the data
	}
	return info, err
}

// spool copies the stream to a file, because its check needs random access. A slow store then also keeps no transaction of etcd open,
// during which the database grows and cannot be defragmented.
func (s *Store) spool(ctx context.Context, from io.Reader) (*os.File, int64, error) {
	const advice = "the snapshot needs a temporary file: %w; set TMPDIR of the controllers to a writable folder with room for the database"
	file, err := os.CreateTemp("", "slipway-snapshot-")
	if err != nil {
		return nil, 0, fmt.Errorf(advice, err)
	}
	source := newStream(ctx, "etcd", s.patience, func(_ context.Context, to io.Writer) error {
		_, err := io.Copy(to, from)
		return err
	})
	defer source.Close()
	var size int64
	// The plain data of an unlinked file disappears with the process.
	if err = os.Remove(file.Name()); err == nil {
		size, err = io.Copy(file, io.LimitReader(source, maxSize+1))
	}
	switch {
	case source.err != nil:
		err = source.err
	case err != nil:
		err = fmt.Errorf(advice, err)
	case size > maxSize:
		err = fmt.Errorf("etcd's database has more than %d GiB; remove objects and defragment it", maxSize>>30)
	default:
		return file, size, nil
	}
	return nil, 0, errors.Join(err, file.Close())
}

// putEncrypted sets the header and the checksum in info, and returns the key of this one file.
func (s *Store) putEncrypted(ctx context.Context, dir string, info *snapshots.Info, plain io.Reader, recipients backup.Recipients) (backup.Key, error) {
	encrypted, key, err := recipients.Encrypt(plain)
	if err != nil {
		return nil, err
	}
	var start bytes.Buffer
	if info.Header, err = age.ExtractHeader(bufio.NewReader(io.TeeReader(encrypted, &start))); err != nil {
		return nil, err
	}
	sum := sha256.New()
	if err := s.put(ctx, dir+info.Name+dataSuffix, io.TeeReader(io.MultiReader(&start, encrypted), sum), -1); err != nil {
		return nil, err
	}
	info.SHA256 = hex.EncodeToString(sum.Sum(nil))
	return key, nil
}

func (s *Store) putInfo(ctx context.Context, dir string, info snapshots.Info) error {
	text, err := json.MarshalIndent(info, "", " ")
	if err != nil {
		return err
	}
	if err := s.put(ctx, dir+info.Name+infoSuffix, bytes.NewReader(text), int64(len(text))); err != nil {
		return err
	}
	stored := s.open(ctx, dir+info.Name+infoSuffix)
	defer stored.Close()
	again, err := io.ReadAll(io.LimitReader(stored, maxInfoBytes))
	if err == nil && !bytes.Equal(again, text) {
		return s.damaged(info.Name, "its description differs")
	}
	return err
}

func (s *Store) put(ctx context.Context, path string, from io.Reader, size int64) error {
	return s.call(ctx, func(ctx context.Context, progress func()) error {
		return s.files.put(ctx, path, io.TeeReader(from, writerFunc(func(part []byte) (int, error) {
			progress()
			return len(part), ctx.Err()
		})), size)
	})
}

// Remove removes a snapshot.
func (s *Store) Remove(ctx context.Context, cluster types.NamespacedName, name string) error {
	dir, err := s.dirOf(cluster)
	if err != nil {
		return err
	}
	if !validName.MatchString(name) {
		return fmt.Errorf("%.80q is not the name of a snapshot", name)
	}
	return s.call(ctx, func(ctx context.Context, _ func()) error {
		if err := s.files.remove(ctx, dir+name+infoSuffix); err != nil {
			return err
		}
		return s.files.remove(ctx, dir+name+dataSuffix)
	})
}

// removeLeftovers ignores refused removals, because a store that only accepts new files is still of use.
func (s *Store) removeLeftovers(ctx context.Context, cluster types.NamespacedName, now time.Time) (dir string, _ error) {
	dir, names, err := s.names(ctx, cluster)
	if err != nil {
		return "", err
	}
	_ = s.call(ctx, func(ctx context.Context, _ func()) error { return s.files.removePartial(ctx, dir) })
	// Without any description, the files may be the last copies, which a person has put there.
	if !slices.ContainsFunc(names, func(file string) bool { return strings.HasSuffix(file, infoSuffix) }) {
		return dir, nil
	}
	for _, file := range names {
		name, isData := strings.CutSuffix(file, dataSuffix)
		if isData && name < now.Add(-SaveTimeout).UTC().Format(nameTime) && !slices.Contains(names, name+infoSuffix) {
			_ = s.Remove(ctx, cluster, name)
		}
	}
	return dir, nil
}
