// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

// Source locates the components of a provider.
type Source struct {
	// URL or Path is set.
	URL, Path string
	// Official is true for a URL that the user has not written, which a mirror may serve.
	Official bool
	// Name and Version are empty if only the components can show them.
	Name, Version string
	// Implicit is true if the user has not chosen the release, which therefore must not downgrade the provider.
	Implicit bool
}

// String omits the password and the query of a URL, which may be secret.
func (s Source) String() string {
	address, err := url.Parse(s.URL)
	if err != nil || s.URL == "" {
		return s.Path
	}
	address.RawQuery = ""
	return address.Redacted()
}

// place locates the source from any folder and without secrets; it is empty for the standard input.
func (s Source) place() string {
	if address, err := url.Parse(s.URL); err == nil && s.URL != "" {
		address.User, address.RawQuery = nil, ""
		return address.String()
	}
	path, err := filepath.Abs(s.Path)
	if err != nil || s.Path == "" || s.Path == "-" {
		return ""
	}
	return path
}

// Config is clusterctl's configuration file.
type Config struct {
	// variables are the other settings at the top of the file, by their names in lower case.
	variables map[string]string
	// urls has the components of providers by their full names.
	urls   map[string]string
	images map[string]imageOverride
}

// ReadConfig reads the file from the first of clusterctl's places that has it, if any.
func ReadConfig() (Config, error) {
	home, _ := os.UserHomeDir() // without one, no file is found
	for _, folder := range []string{filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "cluster-api"), filepath.Join(home, ".cluster-api")} {
		path := filepath.Join(folder, "clusterctl.yaml")
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) || !filepath.IsAbs(path) {
			continue
		}
		if err != nil {
			return Config{}, err
		}
		config, err := parseConfig(text)
		if err != nil {
			return Config{}, fmt.Errorf("%s: %w", path, err)
		}
		return config, nil
	}
	return Config{}, nil
}

func parseConfig(text []byte) (Config, error) {
	settings, err := manifest.ReadSettings(text)
	if err != nil {
		return Config{}, err
	}
	config := Config{variables: map[string]string{}, urls: map[string]string{}}
	for name, value := range settings {
		switch value.(type) {
		case map[string]any, []any, nil:
		default:
			config.variables[strings.ToLower(name)] = fmt.Sprint(value)
		}
	}
	if config.images, err = parseImageOverrides(settings["images"]); err != nil {
		return Config{}, err
	}
	providers, _ := settings["providers"].([]any)
	for _, one := range providers {
		provider, _ := one.(map[string]any)
		name, _ := provider["name"].(string)
		for prefix, providerType := range providerTypes {
			if address, _ := provider["url"].(string); provider["type"] == providerType && address != "" {
				config.urls[prefix+"-"+name] = address
			}
		}
	}
	return config, nil
}

// Variable returns a value from the environment, or else from the file.
func (c Config) Variable(name string) (string, bool) {
	for _, key := range []string{strings.ToUpper(name), name} { // clusterctl reads only the first
		if value, found := os.LookupEnv(key); found {
			return value, true
		}
	}
	value, found := c.variables[strings.ToLower(name)]
	return value, found
}

var (
	providerName  = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(:.*)?$`)
	githubRelease = regexp.MustCompile(`^(https://github\.com/[^/]+/[^/]+/releases)/(?:download/)?([^/]+)/(?:download/)?([^/]+)$`)
)

// Locate resolves NAME, NAME:VERSION, FILE or URL.
func (c Config) Locate(argument string) (Source, error) {
	info, statErr := os.Stat(argument)
	isFile := statErr == nil && !info.IsDir()
	looksLikeName := providerName.MatchString(argument) && !strings.Contains(argument, "://") && !filepath.IsAbs(argument)
	if !looksLikeName || isFile {
		source := sourceAt(argument)
		source.Implicit = githubLatest.MatchString(source.URL)
		return source, nil
	}
	short, wanted, hasVersion := strings.Cut(argument, ":")
	name := FullName(short)
	if wanted == latestFolder {
		wanted, hasVersion = "", false
	}
	if hasVersion && !isVersion(wanted) {
		return Source{}, fmt.Errorf("%q is not a version; write it as in %s:v1.2.3", wanted, short)
	}
	address, configured := c.urls[name]
	if !configured {
		var err error
		if address, err = publishedURL(name); err != nil {
			return Source{}, err
		}
	}
	source := sourceAt(address)
	if release := githubRelease.FindStringSubmatch(address); release != nil {
		source.URL = release[1] + "/latest/download/" + release[3]
		if hasVersion || release[2] != "latest" {
			source.URL = release[1] + "/download/" + cmp.Or(wanted, release[2]) + "/" + release[3]
		}
	} else if hasVersion {
		// clusterctl's repositories have a folder for each version.
		parts := strings.Split(filepath.ToSlash(address), "/")
		parts[max(len(parts)-2, 0)] = wanted
		source = sourceAt(strings.Join(parts, "/"))
	}
	source.Name, source.Version, source.Official = name, cmp.Or(wanted, source.Version), !configured
	source.Implicit = !hasVersion
	return source, nil
}

func sourceAt(address string) Source {
	source := Source{Path: strings.TrimPrefix(address, "file://")}
	if strings.Contains(source.Path, "://") {
		source = Source{URL: address}
	}
	for _, part := range slices.Backward(strings.Split(filepath.ToSlash(address), "/")) {
		if isVersion(part) {
			source.Version = part
			break
		}
	}
	return source
}

func isVersion(text string) bool {
	_, err := version.ParseSemantic(text)
	return err == nil && strings.HasPrefix(text, "v")
}
