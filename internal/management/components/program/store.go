// SPDX-License-Identifier: Apache-2.0

package program

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/system/files"
)

// filesFolder holds the volumes and credentials of the running process.
const filesFolder = "files"

var checksumPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// Store is a folder with a folder for each provider, which contains its programs under their checksums. Only the owner of
// the data directory can add programs: a Deployment can merely select one.
type Store struct {
	Dir string
	// FreePort returns a port of this machine other than the given ones; the first of them, if it may be kept and is free.
	FreePort func(wanted int, taken ...int) (int, error)
	// Others returns the Deployments of all providers.
	Others func() ([]appsv1.Deployment, error)
}

// folder returns nothing for a name that could leave the store.
func (s *Store) folder(provider string) string {
	if len(validation.IsDNS1123Label(provider)) > 0 {
		return ""
	}
	return filepath.Join(s.Dir, provider)
}

// Find returns the path of a Deployment's program; empty if the store does not have it.
func (s *Store) Find(deployment *appsv1.Deployment) string {
	folder, checksum := s.folder(deployment.Labels[clusterv1.ProviderNameLabel]), deployment.Spec.Template.Annotations[checksumAnnotation]
	if folder == "" || !checksumPattern.MatchString(checksum) {
		return ""
	}
	if _, err := os.Stat(filepath.Join(folder, checksum)); err != nil {
		return ""
	}
	return filepath.Join(folder, checksum)
}

// Add copies a program, so that the user's file can change or go away.
func (s *Store) Add(provider string, file *File) error {
	content, err := os.ReadFile(file.path)
	if err != nil {
		return err
	}
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != file.checksum {
		return fmt.Errorf("%s changed during the installation; repeat the command", file.path)
	}
	if err := os.MkdirAll(s.folder(provider), 0o700); err != nil {
		return err
	}
	return files.Replace(filepath.Join(s.folder(provider), file.checksum), content, 0o700)
}

// RemoveExcept deletes the other programs of a provider; without a file to keep, its whole folder.
func (s *Store) RemoveExcept(provider string, keep *File) error {
	if keep == nil {
		return os.RemoveAll(s.folder(provider))
	}
	entries, err := os.ReadDir(s.folder(provider))
	for _, entry := range entries {
		if entry.Name() != keep.checksum && entry.Name() != filesFolder {
			if removed := os.Remove(filepath.Join(s.folder(provider), entry.Name())); !errors.Is(removed, fs.ErrNotExist) {
				err = errors.Join(err, removed)
			}
		}
	}
	return err
}

// ChoosePorts keeps the ports of a provider's installed Deployments, unless another process has taken them.
func (s *Store) ChoosePorts(installed []appsv1.Deployment) (Ports, error) {
	others, err := s.Others()
	if err != nil {
		return Ports{}, err
	}
	var taken []int
	for _, other := range others {
		if IsProgram(&other) && (len(installed) == 0 || other.UID != installed[0].UID) {
			taken = append(taken, portOf(&other, webhookPortName), portOf(&other, healthPortName))
		}
	}
	choose := func(name string) (port int, err error) {
		if len(installed) > 0 && IsProgram(&installed[0]) {
			port = portOf(&installed[0], name)
		}
		if port == 0 || installed[0].Status.AvailableReplicas == 0 {
			port, err = s.FreePort(port, taken...)
		}
		taken = append(taken, port)
		return port, err
	}
	var ports Ports
	if ports.Webhook, err = choose(webhookPortName); err == nil {
		ports.Health, err = choose(healthPortName)
	}
	return ports, err
}
