// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// ownModules is the prefix of the modules of this project.
const ownModules = "github.com/slipway-project/slipway"

// licenseFile matches the files of a module that have to accompany its binaries.
var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|copyright|notice|patents)([._-].*)?$`)

// linkedModules returns the modules of other projects in Go programs, as module@version.
func linkedModules(programs []string) ([]string, error) {
	found := map[string]bool{}
	for _, program := range programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			return nil, fmt.Errorf("read the modules of %s: %w", program, err)
		}
		// The main module of crictl is another project's.
		for _, module := range append(info.Deps, &info.Main) {
			module = gobuild.LinkedModule(module)
			if module.Path != "" && !strings.HasPrefix(module.Path, ownModules) {
				found[module.Path+"@"+module.Version] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// thirdPartyLicenses returns the license files of modules and of Go's standard library. Each text appears once,
// after the names of its modules.
func thirdPartyLicenses(ctx context.Context, modules []string) ([]byte, error) {
	folders, err := moduleFolders(ctx, modules)
	if err != nil {
		return nil, err
	}
	texts := map[string]string{}   // by their words, because many copies differ in white space only
	users := map[string][]string{} // modules by the same words
	for _, module := range slices.Sorted(maps.Keys(folders)) {
		found, err := licenseTexts(folders[module])
		if err != nil {
			return nil, fmt.Errorf("find the license of %s: %w", module, err)
		}
		for _, text := range found {
			words := strings.Join(strings.Fields(text), " ")
			if _, known := texts[words]; !known {
				texts[words] = text
			}
			users[words] = append(users[words], module)
		}
	}
	var list strings.Builder
	list.WriteString("The programs of Slipway contain these Go modules, npm packages and the Go standard library, under the following licenses.\n")
	order := slices.SortedFunc(maps.Keys(texts), func(a, b string) int { return strings.Compare(users[a][0]+a, users[b][0]+b) })
	for _, words := range order {
		fmt.Fprintf(&list, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), strings.Join(users[words], "\n"), texts[words])
	}
	return []byte(list.String()), nil
}

// moduleFolders returns the folders of modules in Go's module cache.
func moduleFolders(ctx context.Context, modules []string) (map[string]string, error) {
	root, err := output(ctx, "", "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	folders := map[string]string{"Go standard library": root}
	command := exec.CommandContext(ctx, "go", append([]string{"mod", "download", "-json"}, modules...)...)
	command.Dir, command.Stderr = os.TempDir(), os.Stderr // outside a module, which would restrict the versions
	command.Env = append(os.Environ(), "GOWORK=off", "GOFLAGS=")
	list, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("find the modules: %w", err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(list)); ; {
		var module struct{ Path, Version, Dir string }
		if err := decoder.Decode(&module); errors.Is(err, io.EOF) {
			return folders, nil
		} else if err != nil {
			return nil, fmt.Errorf("find the modules: %w", err)
		}
		// This fork of encoding/json refers to Go's license without a copy of it.
		if module.Path == "github.com/ajeddeloh/go-json" {
			module.Dir = root
		}
		folders[module.Path+" "+module.Version] = module.Dir
	}
}

// licenseTexts returns the license files in a module's folder. It fails if there is none.
func licenseTexts(folder string) ([]string, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	var texts []string
	for _, entry := range entries {
		if entry.IsDir() || !licenseFile.MatchString(entry.Name()) || strings.HasSuffix(entry.Name(), ".go") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(folder, entry.Name()))
		if err != nil {
			return nil, err
		}
		texts = append(texts, strings.Trim(strings.ReplaceAll(string(content), "\r\n", "\n"), "\n"))
	}
	if len(texts) == 0 {
		return nil, fmt.Errorf("no license file in %s", folder)
	}
	return texts, nil
}

// pageLibraries returns the npm packages in the page with their versions, and their licenses.
func pageLibraries() (versions map[string]string, licenses []byte, err error) {
	var libraries []struct{ Name, Version, Text string }
	list, err := os.ReadFile("internal/webui/assets/licenses.json")
	if err = errors.Join(err, json.Unmarshal(list, &libraries)); err != nil {
		return nil, nil, fmt.Errorf("read the licenses of the page: %w", err)
	}
	versions = map[string]string{}
	for _, library := range libraries {
		versions[library.Name] = library.Version
		licenses = fmt.Appendf(licenses, "\n%s\nnpm: %s %s\n\n%s\n", strings.Repeat("=", 80), library.Name, library.Version, library.Text)
	}
	return versions, licenses, nil
}
