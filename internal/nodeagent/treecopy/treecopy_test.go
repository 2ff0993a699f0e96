// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

type halves struct {
	io.Reader
	io.Writer
}

// pass returns the sent bytes. tamper, if not nil, is between the two sides.
func pass(source, work string, last bool, tamper func(io.Reader) io.Reader) (int64, error) {
	near, far := net.Pipe()
	var progress Progress
	sent, peer := make(chan error), halves{far, far}
	go func() {
		err := Send(near, source, last, &progress)
		_ = near.Close()
		sent <- err
	}()
	if tamper != nil {
		peer.Reader = tamper(far)
	}
	err := errors.Join(Receive(peer, work), far.Close(), <-sent)
	return progress.Sent.Load(), err
}

// describe does not use the code under test.
func describe(t *testing.T, top string) (lines []string) {
	first := map[uint64]string{}
	must(t, filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		must(t, err)
		stat, name, value := info.Sys().(*syscall.Stat_t), strings.TrimPrefix(path, top), make([]byte, 8)
		if first[stat.Ino] == "" {
			first[stat.Ino] = name
		}
		var content []byte
		if info.Mode().IsRegular() {
			content, err = os.ReadFile(path)
		}
		target, _ := os.Readlink(path)
		_, _ = unix.Lgetxattr(path, "user.a", value)
		lines = append(lines, fmt.Sprintln(name, info.Mode(), stat.Uid, stat.Gid, info.ModTime(), first[stat.Ino], target, string(value), len(content),
			crc32.ChecksumIEEE(content)))
		return err
	}))
	return lines
}

// change makes a random change, which may fail. Links lead to outside.
func change(random *rand.Rand, top *os.Root, outside string) {
	path := func() string {
		names := []string{"a", "a b", "a.\xff\n"}
		return filepath.Join([]string{names[random.IntN(3)], names[random.IntN(3)], names[random.IntN(3)]}[:1+random.IntN(3)]...)
	}
	name := path()
	info, err := top.Lstat(name)
	switch choice := random.IntN(13); {
	case choice < 4 && (err != nil || info.Mode().IsRegular()):
		file, _ := top.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o640)
		_, _ = file.WriteAt(bytes.Repeat([]byte{byte(random.IntN(3))}, random.IntN(5*blockSize)), random.Int64N(3*chunkSize)*random.Int64N(2))
		if choice == 0 {
			_ = errors.Join(file.Truncate(random.Int64N(blockSize)), file.Truncate(random.Int64N(3*chunkSize)))
		}
		_ = file.Close()
	case choice < 6:
		_ = top.MkdirAll(name, 0o750)
	case choice == 6:
		_ = top.RemoveAll(name)
	case choice == 7:
		_ = top.Rename(name, path())
	case choice == 8:
		_ = top.Link(name, path())
	case choice == 9:
		_ = errors.Join(top.RemoveAll(name), top.Symlink(outside, name))
	case choice == 10:
		_ = errors.Join(top.Lchown(name, random.IntN(3), 7), top.Chmod(name, fs.ModeSetgid|0o700|fs.FileMode(random.IntN(64))))
	case errors.Is(err, fs.ErrNotExist):
		_ = unix.Mkfifo(filepath.Join(top.Name(), name), 0o600)
	case err == nil && unix.Lremovexattr(filepath.Join(top.Name(), name), "user.a") != nil:
		_ = unix.Lsetxattr(filepath.Join(top.Name(), name), "user.a", []byte("x\x00y"), 0)
	}
}

// inMemory avoids a sync of the machine's disk in each pass.
func inMemory(t testing.TB) string {
	folder, err := os.MkdirTemp("/dev/shm", "treecopy")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { must(t, os.RemoveAll(folder)) })
	return folder
}

func TestRandomChangesAndInterruptions(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, folder := rand.New(rand.NewPCG(seed, 0)), inMemory
			if seed == 0 { // older kernels have no extended attributes in memory
				folder = testing.TB.TempDir
			}
			source, work, outside := folder(t), folder(t), t.TempDir()
			top, err := os.OpenRoot(source)
			must(t, err, os.WriteFile(outside+"/a", []byte("secret"), 0o600))
			defer top.Close()
			before := describe(t, outside)
			for range 4 {
				var changing sync.WaitGroup
				cut := random.Int64N(40 * blockSize)
				changing.Go(func() {
					for range 60 {
						change(random, top, outside)
					}
				})
				_, err := pass(source, work, false, nil)
				changing.Wait()
				if cut%2 == 0 {
					_, _ = pass(source, work, true, func(from io.Reader) io.Reader { return io.LimitReader(from, cut/10) })
				}
				_, lastErr := pass(source, work, true, nil)
				must(t, err, lastErr)
				if diff := cmp.Diff(append(describe(t, source), before...), append(describe(t, work+"/"+Data), describe(t, outside)...)); diff != "" {
					t.Fatal(diff)
				}
			}
		})
	}
}

func TestLastPassSendsOnlyChanges(t *testing.T) {
	source, work := t.TempDir(), t.TempDir()
	file, err := os.Create(source + "/sparse")
	must(t, err, file.Truncate(1<<40), os.WriteFile(source+"/still", bytes.Repeat([]byte("x"), 2*chunkSize), 0o600))
	defer file.Close()
	mapped, err := unix.Mmap(int(file.Fd()), 1<<39, blockSize, unix.PROT_WRITE, unix.MAP_SHARED)
	must(t, err)
	unsupported := unix.Setxattr(source+"/still", "user.a", []byte("kept"), 0) // by tmpfs before Linux 6.6
	mapped[0] = 1
	time.Sleep(2100 * time.Millisecond) // the files count as settled
	first, err := pass(source, work, false, nil)
	mapped[0] = 2 // this would change no time of the file without the sync
	last, lastErr := pass(source, work, true, nil)
	size, sizeErr := Size(work + "/" + Data)
	if _, err := unix.Getxattr(work+"/data/still", "user.a", nil); !errors.Is(unsupported, unix.ENOTSUP) {
		must(t, unsupported, err)
	}
	if must(t, err, lastErr, sizeErr, unix.Munmap(mapped)); first != 2*chunkSize+blockSize || last != blockSize || size > 3*chunkSize {
		t.Errorf("the passes have sent %d and %d bytes, and the copy takes %d", first, last, size)
	}
}

type flipping struct{ io.Reader }

func (f flipping) Read(into []byte) (int, error) {
	count, err := f.Reader.Read(into)
	copy(into, bytes.ReplaceAll(into[:count], []byte("content"), []byte("damaged")))
	return count, err
}

func TestDamageIsFoundAndRepaired(t *testing.T) {
	source, work := inMemory(t), inMemory(t)
	must(t, os.WriteFile(source+"/file", []byte("content"), 0o600))
	if _, err := pass(source, work, true, func(from io.Reader) io.Reader { return flipping{from} }); !errors.Is(err, errDiffers) {
		t.Errorf("got %v", err)
	}
	if sent, err := pass(source, work, true, nil); err != nil || sent != 7 {
		t.Errorf("the next pass sends %d bytes: %v", sent, err)
	}
	if _, err := pass(source+"/missing", work, true, nil); !strings.Contains(fmt.Sprint(err), "is missing") {
		t.Errorf("a missing source gives %v", err)
	}
}

// FuzzReceive sends a link to a folder outside, and then any entry.
func FuzzReceive(f *testing.F) {
	for _, path := range []string{"\x00link", "\x00link\x00file", "\x00link/file", "\x00..", "\x00z"} {
		f.Add(path, "", uint32(unix.S_IFREG), false)
		f.Add(path, "", uint32(unix.S_IFDIR), true)
		f.Add("\x00z", path, uint32(unix.S_IFREG), true)
	}
	f.Fuzz(func(t *testing.T, path, sameAs string, mode uint32, fresh bool) {
		work, outside, uid, gid := inMemory(t), t.TempDir(), uint32(os.Getuid()), uint32(os.Getgid())
		must(t, os.WriteFile(outside+"/file", []byte("secret"), 0o600))
		var stream bytes.Buffer
		before, encoder := describe(t, outside), gob.NewEncoder(&stream)
		for _, m := range []message{
			{Key: zeros[:32]}, {Entry: &entry{Mode: unix.S_IFDIR | 0o700, UID: uid, GID: gid}},
			{Entry: &entry{Path: "\x00link", Mode: unix.S_IFLNK, Target: outside, Fresh: true, UID: uid, GID: gid}},
			{Entry: &entry{Path: path, SameAs: sameAs, Mode: mode | 0o700, Fresh: fresh, UID: uid, GID: gid}}, {End: true},
		} {
			must(t, encoder.Encode(m))
		}
		_ = Receive(halves{&stream, io.Discard}, work)
		var stat unix.Stat_t
		if must(t, unix.Stat(outside+"/file", &stat)); stat.Nlink != 1 || !slices.Equal(before, describe(t, outside)) {
			t.Error("the receiver has left its folder")
		}
	})
}
