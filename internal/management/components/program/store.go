// SPDX-License-Identifier: Apache-2.0

package program

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/system/files"
)

// filesFolder holds the volumes and credentials of the running process; those of a further Deployment have its name after a dot.
const filesFolder = "files"

var checksumPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// Store is a folder with a folder for each provider, which contains its programs under their keys. Only the owner of
// the data directory can add programs: a Deployment can merely select one.
type Store struct {
	Dir string
	// Record is the file with the origins of the programs. It is outside of Dir, because backups contain it, and no programs.
	Record string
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

// Find returns the path of a Deployment's main program; empty if the store does not have it.
func (s *Store) Find(deployment *appsv1.Deployment) string {
	return s.find(deployment.Labels[clusterv1.ProviderNameLabel], keysOf(deployment)[0])
}

// OwnFile returns the main program of a Deployment if it is a file of the user, which the store keeps under its checksum; otherwise nil.
func (s *Store) OwnFile(deployment *appsv1.Deployment) (*File, error) {
	path := s.Find(deployment)
	if path == "" {
		return nil, nil
	}
	file, err := Open(path)
	if err != nil || file.key != filepath.Base(path) {
		return nil, err
	}
	return file, nil
}

func (s *Store) find(provider, key string) string {
	folder := s.folder(provider)
	if folder == "" || !checksumPattern.MatchString(key) {
		return ""
	}
	if _, err := os.Stat(filepath.Join(folder, key)); err != nil {
		return ""
	}
	return filepath.Join(folder, key)
}

// Add records the origin of a downloaded program. It copies a program of the user, so that the file can change or be deleted.
func (s *Store) Add(provider string, file *File) error {
	if file.Origin != nil {
		if err := s.moveIn(provider, file); err != nil {
			return err
		}
		return s.changeOrigins(provider, func(origins []Origin) []Origin {
			return append(slices.DeleteFunc(origins, file.Origin.Same), *file.Origin)
		})
	}
	content, err := os.ReadFile(file.path)
	if err != nil {
		return err
	}
	if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != file.key {
		return fmt.Errorf("%s changed during the installation; repeat the command", file.path)
	}
	if err := os.MkdirAll(s.folder(provider), 0o700); err != nil {
		return err
	}
	return files.Replace(filepath.Join(s.folder(provider), file.key), content, 0o700)
}

// RemoveExcept deletes the other programs of a provider with their origins; without a file to keep, its whole folder.
func (s *Store) RemoveExcept(provider string, keep ...*File) error {
	isKept := func(key string) bool { return slices.ContainsFunc(keep, func(f *File) bool { return f.key == key }) }
	err := s.changeOrigins(provider, func(origins []Origin) []Origin {
		return slices.DeleteFunc(origins, func(o Origin) bool { return !isKept(o.key()) })
	})
	if err != nil {
		return err
	}
	if len(keep) == 0 {
		return os.RemoveAll(s.folder(provider))
	}
	entries, err := os.ReadDir(s.folder(provider))
	for _, entry := range entries {
		if name, _, _ := strings.Cut(entry.Name(), "."); !isKept(name) && name != filesFolder {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.folder(provider), entry.Name())))
		}
	}
	return err
}

// ChoosePorts keeps the ports of an installed Deployment, if there is one, unless another process has taken them.
func (s *Store) ChoosePorts(installed []appsv1.Deployment, taken ...int) (Ports, error) {
	others, err := s.Others()
	if err != nil {
		return Ports{}, err
	}
	taken = slices.Clone(taken)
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
