// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"archive/tar"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// expansion estimates the size of an archive's content from its own. Compiled Go compresses to between a third and a fourth.
const expansion = 4

// unverified is a folder in programFolder and in storeFolder, which may be on different disks. Only root can enter it.
const unverified = "/unverified"

const layerFolder = programFolder + "/snapshots"

var (
	checksum = regexp.MustCompile(`^[0-9a-f]{64}$`)
	// programPaths are the parts of the node archive outside containerd's store.
	programPaths = []string{binFolder, toolsFolder, programFolder + "/cni", layerFolder, programFolder + "/pause-image"}
)

const uploadAgain = "It must be uploaded again; if this repeats, check the host's disk and memory."

func (h *Host) uploadSize(sum string) (int64, error) {
	if !checksum.MatchString(sum) {
		return 0, fmt.Errorf("%q is not a SHA-256 checksum", sum)
	}
	info, err := os.Stat(h.tree.At(uploadFolder + "/" + sum))
	if err != nil {
		return 0, advice{fmt.Errorf("read the upload: %w", err), uploadAgain}
	}
	return info.Size(), nil
}

// verifyUpload returns the size of an upload. It deletes one with another checksum, so that the controllers upload it again.
func (h *Host) verifyUpload(sum string) (int64, error) {
	size, err := h.uploadSize(sum)
	if err != nil {
		return 0, err
	}
	hash := sha256.New()
	file, err := os.Open(h.tree.At(uploadFolder + "/" + sum))
	if err == nil {
		defer file.Close()
		_, err = io.Copy(hash, file)
	}
	if err != nil {
		return 0, advice{fmt.Errorf("read the upload: %w", err), uploadAgain}
	}
	return size, h.compareSums(sum, hash.Sum(nil))
}

func (h *Host) compareSums(sum string, found []byte) error {
	if hex.EncodeToString(found) == sum {
		return nil
	}
	return errors.Join(advice{fmt.Errorf("the upload %.12s is damaged and was deleted", sum), uploadAgain}, h.tree.Remove(uploadFolder+"/"+sum))
}

// readUpload passes the decompressed content of an upload to read, and verifies it in the same pass. After an error, nothing that
// read has got may be used.
func (h *Host) readUpload(sum string, read func(io.Reader) error) error {
	if _, err := h.uploadSize(sum); err != nil {
		return err
	}
	file, err := os.Open(h.tree.At(uploadFolder + "/" + sum))
	if err != nil {
		return err
	}
	defer file.Close()
	hash := sha256.New()
	content, err := zstd.NewReader(io.TeeReader(file, hash), zstd.WithDecoderLowmem(false))
	if err != nil {
		return err
	}
	defer content.Close()
	if err = read(content); err == nil {
		_, err = io.Copy(io.Discard, content) // a reader of tar stops before the end
	}
	if err != nil { // damage can cause any error
		_, damaged := h.verifyUpload(sum)
		return cmp.Or(damaged, err)
	}
	return h.compareSums(sum, hash.Sum(nil))
}

// unpackUpload installs the node archive in a host that has none of its files. They get their places only after the check.
func (h *Host) unpackUpload(sum string, to *Host, kept ...keptPart) error {
	changed := false
	err := h.readUpload(sum, func(upload io.Reader) (err error) {
		changed, err = h.withKept(upload, kept, to.unpack)
		return err
	})
	if changed { // the next upload has other parts, and so another name
		return errors.Join(err, h.tree.Remove(uploadFolder+"/"+sum))
	} else if err != nil {
		return err
	}
	for _, folder := range []string{programFolder, storeFolder} {
		for _, entry := range to.tree.Glob(folder + unverified + "/*") {
			to.tree.Changing()
			if err := os.Rename(to.tree.At(entry), to.tree.At(folder+"/"+path.Base(entry))); err != nil {
				return err
			}
		}
		if err := to.tree.Remove(folder + unverified); err != nil {
			return err
		}
	}
	return nil
}

func (h *Host) checkSpace(folder string, needed int64) error {
	free, err := h.system.freeSpace(h.tree.At(h.existingFolder(folder)))
	if err != nil {
		return fmt.Errorf("find the free space of %s: %w", folder, err)
	}
	if free < needed {
		return advice{fmt.Errorf("%s needs %d MiB, but its disk has %d MiB free", folder, needed>>20+1, free>>20), "Free disk space on the host."}
	}
	return nil
}

// unpack extracts the node archive into the folders unverified. os.Root keeps links from leading outside them.
func (h *Host) unpack(content io.Reader) error {
	roots := map[string]*os.Root{}
	for _, folder := range []string{programFolder, storeFolder} {
		if err := cmp.Or(os.MkdirAll(h.tree.At(folder), 0o711), os.Mkdir(h.tree.At(folder+unverified), 0o700)); err != nil {
			return err
		}
		root, err := os.OpenRoot(h.tree.At(folder + unverified))
		if err != nil {
			return err
		}
		defer root.Close()
		roots[folder] = root
	}
	archive, buffer := tar.NewReader(content), make([]byte, 1<<20)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the node archive: %w", err)
		}
		name := path.Clean("/" + header.Name)
		if header.Typeflag == tar.TypeDir && (name == "/" || undo.Within(programFolder, name) || undo.Within(storeFolder, name)) {
			continue // the host's own folders keep their modes
		}
		folder, relative := place(header.Name)
		linkFolder, linked := place(header.Linkname)
		if folder == "" || header.Typeflag == tar.TypeLink && linkFolder != folder {
			return advice{fmt.Errorf("the entry %q of the node archive leads outside its folders", header.Name), `Run "slipway image build --hosts" again.`}
		}
		h.tree.Changing()
		if err := extract(roots[folder], relative, linked, header, archive, buffer); err != nil {
			return fmt.Errorf("unpack %s: %w", name, err)
		}
	}
}

// place returns the folder of an entry and its name there, or nothing if the archive must not have it.
func place(entry string) (folder, relative string) {
	name := path.Clean("/" + entry)
	switch {
	case path.IsAbs(entry) || slices.Contains(strings.Split(entry, "/"), ".."):
		return "", ""
	case strings.HasPrefix(name, storeFolder+"/"):
		folder = storeFolder
	case slices.ContainsFunc(programPaths, func(allowed string) bool { return undo.Within(name, allowed) }):
		folder = programFolder
	}
	return folder, strings.TrimPrefix(name, folder+"/")
}

func extract(root *os.Root, name, linked string, header *tar.Header, content io.Reader, buffer []byte) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	var file *os.File
	var err error
	switch header.Typeflag {
	case tar.TypeLink:
		return root.Link(linked, name)
	case tar.TypeSymlink:
		return root.Symlink(header.Linkname, name)
	case tar.TypeDir:
		if err = root.MkdirAll(name, 0o700); err == nil {
			file, err = root.Open(name)
		}
	case tar.TypeReg:
		file, err = root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	default:
		err = fmt.Errorf("entries of type %q are not supported", header.Typeflag)
	}
	if err != nil {
		return err
	}
	if header.Typeflag == tar.TypeReg {
		err = node.WritePaced(file, content, buffer)
	}
	if header.Uid != 0 || header.Gid != 0 {
		err = errors.Join(err, file.Chown(header.Uid, header.Gid))
	}
	err = errors.Join(err, file.Chmod(header.FileInfo().Mode()))
	for key, value := range header.PAXRecords {
		if attribute, ok := strings.CutPrefix(key, "SCHILY.xattr."); ok { // such as the capability to bind port 53
			err = errors.Join(err, unix.Fsetxattr(int(file.Fd()), attribute, []byte(value), 0))
		}
	}
	return errors.Join(err, file.Close())
}
