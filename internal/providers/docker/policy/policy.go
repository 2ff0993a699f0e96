// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// ConfigMapName is the name of the ConfigMap in kube-system. Without it, or without a key, everything is allowed.
const ConfigMapName = "slipway-docker-policy"

// Keys of the ConfigMap. Each has one entry on a line; lines that start with # are comments.
const (
	// HostPathsKey lists the paths that machines may mount, also for writing.
	HostPathsKey = "hostPaths"
	// ReadOnlyHostPathsKey lists paths that machines may mount read-only, with everything below them.
	ReadOnlyHostPathsKey = "readOnlyHostPaths"
	// ImagesKey lists images of machines and load balancers.
	ImagesKey = "images"
)

// AllowFilesKey with the value "true" allows the files of the built-in classes although images are restricted.
const AllowFilesKey = "allowFiles"

const knownKeys = HostPathsKey + ", " + ReadOnlyHostPathsKey + ", " + ImagesKey + " and " + AllowFilesKey

const where = "ConfigMap kube-system/" + ConfigMapName

// Policy is the parsed ConfigMap. The zero value allows everything.
type Policy struct {
	restrictsPaths, restrictsImages, allowsFiles bool

	hostPaths, readOnlyHostPaths []string
	// images are the entries as written, and normalizedImages their comparable forms.
	images, normalizedImages []string
}

// NotAllowedError reports a host path or image that the administrator does not allow.
type NotAllowedError struct{ Problem string }

func (e *NotAllowedError) Error() string {
	return e.Problem + "; an administrator can add it to " + where
}

// UnusableError reports that the lists cannot be read, so that nothing can be allowed.
type UnusableError struct{ Problem string }

func (e *UnusableError) Error() string { return where + ": " + e.Problem }

// Parse reads the data of the ConfigMap. It returns *UnusableError for mistakes: a misspelled key must not lift a restriction.
func Parse(data map[string]string) (Policy, error) {
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if !slices.Contains([]string{HostPathsKey, ReadOnlyHostPathsKey, ImagesKey, AllowFilesKey}, key) {
			return Policy{}, &UnusableError{fmt.Sprintf("unknown key %q: use %s", key, knownKeys)}
		}
	}
	p := Policy{hostPaths: lines(data[HostPathsKey]), readOnlyHostPaths: lines(data[ReadOnlyHostPathsKey]), images: lines(data[ImagesKey])}
	_, writable := data[HostPathsKey]
	_, readOnly := data[ReadOnlyHostPathsKey]
	p.restrictsPaths = writable || readOnly
	_, p.restrictsImages = data[ImagesKey]
	p.allowsFiles = strings.TrimSpace(data[AllowFilesKey]) == "true"
	if err := p.checkPaths(); err != nil {
		return Policy{}, err
	}
	for _, entry := range p.images {
		if err := checkImageEntry(entry); err != nil {
			return Policy{}, err
		}
		p.normalizedImages = append(p.normalizedImages, normalizeImage(entry))
	}
	return p, nil
}

func lines(text string) []string {
	var found []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") && !slices.Contains(found, line) {
			found = append(found, line)
		}
	}
	return found
}

// checkPaths refuses paths that are not clean, and writable paths in or above another one: a machine could replace that one by
// a symbolic link to any path of the host.
func (p Policy) checkPaths() error {
	for _, entry := range slices.Concat(p.hostPaths, p.readOnlyHostPaths) {
		if !path.IsAbs(entry) || path.Clean(entry) != entry {
			return &UnusableError{fmt.Sprintf("host path %q: write it as an absolute path, such as %s", entry, path.Clean("/"+entry))}
		}
	}
	for i, writable := range p.hostPaths {
		for _, other := range slices.Concat(p.hostPaths[i+1:], p.readOnlyHostPaths) {
			if isBelow(writable, other) || isBelow(other, writable) {
				return &UnusableError{fmt.Sprintf("host paths %s and %s overlap, and machines may write to %[1]s: they could place a symbolic link there that leads to any path; remove one of the two", writable, other)}
			}
		}
	}
	return nil
}

// isBelow reports whether a path is a directory or in it. Both are clean.
func isBelow(name, directory string) bool {
	return name == directory || strings.HasPrefix(name, strings.TrimSuffix(directory, "/")+"/")
}

// CheckMount returns *NotAllowedError if machines may not mount a host path.
func (p Policy) CheckMount(hostPath string, readOnly bool) error {
	if !p.restrictsPaths || slices.Contains(p.hostPaths, hostPath) {
		return nil
	}
	clean := path.IsAbs(hostPath) && path.Clean(hostPath) == hostPath
	if clean && readOnly && slices.ContainsFunc(p.readOnlyHostPaths, func(directory string) bool { return isBelow(hostPath, directory) }) {
		return nil
	}
	access := ""
	if !readOnly {
		access = " for writing"
	}
	return &NotAllowedError{fmt.Sprintf("machines may not mount the host path %q%s, only: %s; read-only with everything below: %s",
		hostPath, access, list(p.hostPaths), list(p.readOnlyHostPaths))}
}

// CheckFiles returns *NotAllowedError if machines may not get files from the variables of a Cluster. With any image, its editor is root already.
func (p Policy) CheckFiles() error {
	if !p.restrictsImages || p.allowsFiles {
		return nil
	}
	return &NotAllowedError{"images are restricted, so the variables files, groupFiles, sysctls and kernelModules need the entry " + AllowFilesKey + `: "true"`}
}

// list returns the entries for a message.
func list(entries []string) string {
	const most = 10
	switch {
	case len(entries) == 0:
		return "none"
	case len(entries) > most:
		return strings.Join(entries[:most], ", ") + fmt.Sprintf(" and %d more", len(entries)-most)
	}
	return strings.Join(entries, ", ")
}
