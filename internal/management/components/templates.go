// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drone/envsubst/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ErrUnknownProvider is for a name that is neither installed nor known.
var ErrUnknownProvider = errors.New("unknown provider")

// Release is the version of an infrastructure provider whose templates describe new clusters.
type Release struct {
	// Name is short, such as aws.
	Name, Version string
	// Read returns a file. The error for a missing one is fs.ErrNotExist.
	Read func(context.Context, Source) ([]byte, error)
	// components is beside the templates; empty if the place of the release is unknown.
	components Source
	// overrides is clusterctl's folder for files that take the place of the published ones.
	overrides string
}

// InstalledInfrastructure returns the short names of the infrastructure providers that are not built in.
func InstalledInfrastructure(ctx context.Context, reader client.Reader) (names []string, err error) {
	entries, err := readInventory(ctx, reader)
	for _, e := range entries {
		if prefix, short := splitName(e.GetName()); prefix == "infrastructure" && !e.has(builtInAnnotation) {
			names = append(names, short)
		}
	}
	return names, err
}

// FindRelease returns the installed release for NAME or NAME:VERSION. With a version, it also works for a user who may not read the
// inventory. A preview, which writes nothing, can name any version, and then needs no reader.
func (c Config) FindRelease(ctx context.Context, reader client.Reader, argument string, preview bool) (Release, error) {
	short, wanted, hasVersion := strings.Cut(argument, ":")
	name := FullName(short)
	prefix, short := splitName(name)
	switch {
	case !providerName.MatchString(argument) || prefix != "infrastructure":
		return Release{}, fmt.Errorf("%w %q for machines", ErrUnknownProvider, argument)
	case hasVersion && !isVersion(wanted):
		return Release{}, fmt.Errorf("%q is not a version; write it as in %s:v1.2.3, or omit it for the installed one", wanted, short)
	case reader == nil:
		return c.release(name, wanted, "")
	}
	installed, err := findEntry(ctx, reader, name)
	switch known := repositories[name] != "" || c.urls[name] != ""; {
	case apierrors.IsForbidden(err) && hasVersion:
		return c.release(name, wanted, "")
	case apierrors.IsForbidden(err):
		return Release{}, fmt.Errorf("you may not list the providers; ask an administrator for the installed version, and write it as in --provider %s:v1.2.3",
			short)
	case err != nil:
		return Release{}, err
	case preview && hasVersion && (installed == nil || installed.version() != wanted):
		return c.release(name, wanted, "")
	case installed == nil && known:
		return Release{}, fmt.Errorf("provider %s is not installed; install it with: slipway provider install %s", short, argument)
	case installed == nil:
		return Release{}, fmt.Errorf("%w %q", ErrUnknownProvider, argument)
	case installed.has(builtInAnnotation):
		return Release{}, fmt.Errorf("provider %s is built in, and has no templates; write --provider %[1]s", short)
	case installed.has(unfinishedAnnotation):
		return Release{}, fmt.Errorf("the installation of provider %s was interrupted or has failed; repeat that command first", short)
	case hasVersion && installed.version() != wanted:
		return Release{}, fmt.Errorf("provider %s is installed in %s, not %s; write --provider %[1]s", short, installed.version(), wanted)
	}
	return c.release(name, installed.version(), installed.GetAnnotations()[sourceAnnotation])
}

// release prefers the recorded place of the components, which earlier versions and clusterctl do not write.
func (c Config) release(name, version, recorded string) (Release, error) {
	_, short := splitName(name)
	located, _ := c.Locate(name + ":" + version) // without a place, the overrides may still have the templates
	r := Release{Name: short, Version: version, components: sourceAt(recorded)}
	_, missing := os.Stat(filepath.Dir(r.components.Path))
	switch {
	case recorded == "", recorded == located.place(): // only the located one has the password, and can use the mirror
		r.components = located
	case r.components.Path != "" && missing != nil && c.urls[name] != "": // it was installed from another machine
		r.components = located
	case githubLatest.MatchString(recorded):
		r.components.URL = strings.Replace(recorded, "/latest/download/", "/download/"+version+"/", 1)
		r.components.Official = located.Official && r.components.URL == located.URL
	}
	folder, err := c.overridesFolder()
	r.overrides = filepath.Join(folder, name, version)
	return r, err
}

func (c Config) overridesFolder() (string, error) {
	if folder, _ := c.Variable("overridesFolder"); strings.TrimSpace(folder) != "" {
		folder, err := envsubst.EvalEnv(folder)
		if err != nil {
			return "", fmt.Errorf("overridesFolder in clusterctl.yaml: %w", err)
		}
		return folder, nil
	}
	home, _ := os.UserHomeDir() // without one, no file is found
	folder := filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "cluster-api", "overrides")
	older := filepath.Join(home, ".cluster-api", "overrides")
	if !isFolder(folder) && isFolder(older) {
		return older, nil
	}
	return folder, nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func (r Release) String() string { return r.Name + " " + r.Version }

var (
	// filePart matches the flavors and names of classes that stay in the folder of the release.
	filePart     = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9._+]*$`)
	templateFile = regexp.MustCompile(`^cluster-template-(.+)\.yaml$`)
)

// Template returns the template of a flavor, or the default one.
func (r Release) Template(ctx context.Context, flavor string) (Template, error) {
	file := "cluster-template.yaml"
	if flavor != "" {
		file = "cluster-template-" + flavor + ".yaml"
	}
	if flavor != "" && !filePart.MatchString(flavor) {
		return Template{}, fmt.Errorf("%q is not the name of a flavor; for a template of your own, save it as %s and write --flavor own",
			flavor, filepath.Join(r.overrides, "cluster-template-own.yaml"))
	}
	template, err := r.template(ctx, file)
	if !errors.Is(err, fs.ErrNotExist) {
		return template, err
	}
	switch flavors := strings.Join(r.Flavors(ctx), ", "); {
	case flavors != "" && flavor != "":
		return Template{}, fmt.Errorf("provider %s has no flavor %s; omit --flavor for its default template, or use one of: %s", r, flavor, flavors)
	case flavors != "":
		return Template{}, fmt.Errorf("provider %s has no default template; add --flavor with one of: %s", r, flavors)
	}
	return Template{}, fmt.Errorf("%w; check the provider's release for that file, or save it in %s", err, r.overrides)
}

// Class returns the template of a ClusterClass.
func (r Release) Class(ctx context.Context, name string) (Template, error) {
	if !filePart.MatchString(name) {
		return Template{}, errors.New("the Cluster has no valid name for its ClusterClass; check the values of the variables")
	}
	template, err := r.template(ctx, "clusterclass-"+name+".yaml")
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("ClusterClass %s is missing, and %w; create the class first, or save that file in %s", name, err, r.overrides)
	}
	return template, err
}

type missingFileError struct{ Source }

func (e missingFileError) Error() string { return e.String() + " does not exist" }

func (missingFileError) Unwrap() error { return fs.ErrNotExist }

func (r Release) template(ctx context.Context, file string) (Template, error) {
	raw, err := r.Read(ctx, Source{Path: filepath.Join(r.overrides, file)})
	if errors.Is(err, fs.ErrNotExist) {
		raw, err = r.readPublished(ctx, file)
	}
	if err != nil {
		return Template{}, err
	}
	return parseTemplate(file, raw)
}

func (r Release) readPublished(ctx context.Context, file string) ([]byte, error) {
	source := r.components
	switch folder := filepath.Dir(source.Path); {
	case source.URL != "":
		address, err := url.Parse(source.URL)
		if err != nil {
			return nil, fmt.Errorf("the URL of provider %s is malformed; save its %s in %s", r, file, r.overrides)
		}
		address.Path, address.RawPath = path.Join(path.Dir(address.Path), file), ""
		source.URL = address.String()
	case source.Path == "":
		return nil, fmt.Errorf("the place of the release of provider %s is unknown; save its %s in %s", r, file, r.overrides)
	case !isFolder(folder):
		return nil, fmt.Errorf("the folder %s with the release of provider %s is not on this machine; put it back, or save its %s in %s",
			folder, r, file, r.overrides)
	default:
		source.Path = filepath.Join(folder, file)
	}
	raw, err := r.Read(ctx, source)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, missingFileError{source}
	case err != nil && ctx.Err() == nil:
		return nil, fmt.Errorf("%w; try again, or save that file in %s", err, r.overrides)
	}
	return raw, err
}

// Flavors returns the ones that can be listed: in folders, and among the newest releases on GitHub.
func (r Release) Flavors(ctx context.Context) (flavors []string) {
	files, folders := r.githubFiles(ctx), []string{r.overrides}
	if r.components.Path != "" {
		folders = append(folders, filepath.Dir(r.components.Path))
	}
	for _, folder := range folders {
		entries, _ := os.ReadDir(folder) // a missing folder has no flavors
		for _, entry := range entries {
			files = append(files, entry.Name())
		}
	}
	for _, file := range files {
		if parts := templateFile.FindStringSubmatch(file); parts != nil && filePart.MatchString(parts[1]) {
			flavors = append(flavors, parts[1])
		}
	}
	slices.Sort(flavors)
	return slices.Compact(flavors)
}

// listTimeout is short, because the list only improves a message.
const listTimeout = 5 * time.Second

func (r Release) githubFiles(ctx context.Context) (files []string) {
	parts := githubRelease.FindStringSubmatch(r.components.URL)
	if parts == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	text, _ := r.Read(ctx, Source{URL: strings.Replace(parts[1], "github.com", "api.github.com/repos", 1), Official: r.components.Official})
	var listed []struct {
		Tag    string `json:"tag_name"`
		Assets []struct{ Name string }
	}
	_ = json.Unmarshal(text, &listed) // after any failure, the list is empty
	for _, release := range listed {
		for _, asset := range release.Assets {
			if release.Tag == r.Version {
				files = append(files, asset.Name)
			}
		}
	}
	return files
}
