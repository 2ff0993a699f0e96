// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
)

// fileFlags name manifests as the flags of kubectl do.
type fileFlags struct {
	files         []string
	recursive     bool
	kustomization string
	// mayBeEmpty accepts files without any object.
	mayBeEmpty bool
}

func (f *fileFlags) addFileFlags(flags *pflag.FlagSet) {
	flags.StringSliceVarP(&f.files, "filename", "f", nil, "files or folders with objects, as YAML or JSON; - for standard input")
	flags.BoolVarP(&f.recursive, "recursive", "R", false, "also read the folders below those of -f, except hidden ones")
	flags.StringVarP(&f.kustomization, "kustomize", "k", "", "folder with a kustomization.yaml, in place of -f")
}

func (f fileFlags) hasNoFiles() bool { return len(f.files) == 0 && f.kustomization == "" }

func (f fileFlags) read(in io.Reader) ([]changes.Write, []string, error) {
	all, remarks, err := f.readSome(in)
	if f.mayBeEmpty && errors.Is(err, changes.ErrNoObjects) {
		return nil, nil, nil
	}
	return all, remarks, err
}

// readWithBase reads the files, and the earlier ones in the same way. One of the two may be empty.
func (f fileFlags) readWithBase(in io.Reader, base []string) (before, after []changes.Write, remarks []string, err error) {
	earlier := f
	switch {
	case f.kustomization == "":
		earlier.files = base
	case len(base) > 1:
		return nil, nil, nil, operations.UsageErrorf("with -k, --base takes one folder with a kustomization.yaml")
	default:
		earlier.kustomization = base[0]
	}
	if slices.Contains(base, "-") && slices.Contains(f.files, "-") {
		return nil, nil, nil, operations.UsageErrorf("only one of -f and --base can read standard input")
	}
	earlier.mayBeEmpty = true
	if before, _, err = earlier.read(in); err != nil {
		return nil, nil, nil, fmt.Errorf("--base: %w", err)
	}
	if len(before) == 0 {
		remarks = []string{"The base has no objects, so nothing is pruned. Folders below it are read only with -R."}
	}
	f.mayBeEmpty = len(before) > 0
	after, more, err := f.read(in)
	return before, after, append(remarks, more...), err
}

func (f fileFlags) readSome(in io.Reader) ([]changes.Write, []string, error) {
	if f.kustomization != "" && (len(f.files) > 0 || f.recursive) {
		return nil, nil, operations.UsageErrorf("-k takes the place of -f and -R; omit them")
	} else if f.kustomization != "" {
		return readKustomization(f.kustomization)
	}
	var names []string
	for _, name := range f.files {
		names = append(names, name)
		if !f.recursive || name == "-" {
			continue
		}
		// readFiles reports each folder that cannot be read.
		_ = fs.WalkDir(os.DirFS(name), ".", func(below string, entry fs.DirEntry, err error) error {
			if err != nil || below == "." || !entry.IsDir() {
				return nil
			} else if strings.HasPrefix(entry.Name(), ".") {
				return fs.SkipDir
			}
			names = append(names, filepath.Join(name, below))
			return nil
		})
	}
	return readFiles(in, names)
}

func readKustomization(folder string) (all []changes.Write, remarks []string, _ error) {
	var text []byte
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), folder)
	if err == nil {
		text, err = built.AsYaml()
	}
	if err != nil {
		return nil, nil, fmt.Errorf("build the kustomization in %s: %w", folder, err)
	}
	all, remarks, err = changes.ReadManifest("the kustomization in "+folder, text)
	return all, remarks, cmp.Or(err, changes.CheckObjects(folder, all))
}

// readFiles reads objects from files, folders, and from in for "-". Remarks warn of duplicate keys and the like.
func readFiles(in io.Reader, names []string) (all []changes.Write, remarks []string, err error) {
	for _, name := range names {
		paths, err := expandPath(name)
		if err != nil {
			return nil, nil, err
		}
		for _, path := range paths {
			text, err := readFile(in, path)
			if err != nil {
				return nil, nil, err
			}
			found, warnings, err := changes.ReadManifest(path, text)
			if err != nil {
				return nil, nil, err
			}
			all, remarks = append(all, found...), append(remarks, warnings...)
			if len(all) > manifest.MaxObjects {
				return nil, nil, fmt.Errorf("%s: more than %d objects with this file; plan fewer files at a time", path, manifest.MaxObjects)
			}
		}
	}
	if err := changes.CheckObjects(strings.Join(names, ", "), all); err != nil {
		return nil, nil, err
	}
	return all, remarks, nil
}

// expandPath returns the manifests in a folder, sorted by name and with the extensions that kubectl reads; or else path
// itself.
func expandPath(name string) ([]string, error) {
	if name == "-" {
		return []string{name}, nil
	}
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file or folder", name)
	case err != nil:
		return nil, fmt.Errorf("%s: cannot be read: %s", name, operations.InnermostText(err))
	case !info.IsDir():
		return []string{name}, nil
	}
	entries, err := os.ReadDir(name)
	if err != nil {
		return nil, fmt.Errorf("%s: cannot be read: %s", name, operations.InnermostText(err))
	}
	var paths []string
	for _, entry := range entries {
		if !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(entry.Name()))) {
			paths = append(paths, filepath.Join(name, entry.Name()))
		}
	}
	return paths, nil
}

// readFile stops after the size limit of manifests: the path may be an endless device.
func readFile(in io.Reader, path string) ([]byte, error) {
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: cannot be read: %s", path, operations.InnermostText(err))
		}
		defer func() { _ = file.Close() }() // read only
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(in, manifest.MaxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("%s: cannot be read: %s", path, operations.InnermostText(err))
	}
	return text, nil
}
