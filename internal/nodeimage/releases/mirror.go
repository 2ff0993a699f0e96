// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// MirrorEnvironment is the environment variable with the URL of a mirror.
const MirrorEnvironment = "SLIPWAY_MIRROR"

// parseMirror returns the URL of a mirror, or nil for an empty text.
func parseMirror(text string) (*url.URL, error) {
	if text == "" {
		return nil, nil
	}
	mirror, err := url.Parse(text)
	var malformed *url.Error
	if errors.As(err, &malformed) {
		err = malformed.Err // without the text, which can contain a password
	}
	var problem string
	switch {
	case err != nil:
		problem = err.Error()
	case filepath.IsAbs(text):
		problem = "for a folder, use file://" + text
	case mirror.Scheme != "http" && mirror.Scheme != "https" && mirror.Scheme != "file":
		problem = "it must start with https://, http:// or file://"
	case mirror.Scheme == "file" && (mirror.Host != "" || !filepath.IsAbs(mirror.Path)):
		problem = "a folder needs an absolute path, such as file:///srv/mirror"
	case mirror.Scheme != "file" && mirror.Hostname() == "":
		problem = "it has no host"
	case mirror.RawQuery != "" || mirror.Fragment != "":
		problem = "it must not contain ? or #"
	default:
		if mirror.Path == "" {
			mirror.Path = "/"
		}
		return mirror, nil
	}
	shown := text
	if mirror != nil {
		shown = mirror.Redacted()
	} else if _, after, found := strings.Cut(text, "@"); found {
		shown = "...@" + after
	}
	return nil, fmt.Errorf("the mirror %q (%s) cannot be used: %s", shorten(shown), MirrorEnvironment, problem)
}

// location returns the address that serves an official file: the same one, or <mirror>/HOST/PATH.
func (c *Client) location(official string) (*url.URL, error) {
	mirror, err := parseMirror(c.Mirror)
	if err != nil {
		return nil, err
	}
	relative, err := pathOf(official)
	if err != nil {
		return nil, err
	}
	if mirror == nil {
		return url.Parse(official)
	}
	return mirror.JoinPath(relative), nil
}

// safePath matches the paths of release files. They become names below the client's directory.
var safePath = regexp.MustCompile(`^(/[A-Za-z0-9_+-][A-Za-z0-9._+-]*)+$`)

// pathOf returns HOST/PATH of an official address.
func pathOf(official string) (string, error) {
	parsed, err := url.Parse(official)
	if err != nil || !isPlainFileURL(parsed) {
		return "", fmt.Errorf("%q is not the URL of a release file, such as https://dl.k8s.io/v1.37.3/kubernetes-server-linux-amd64.tar.gz", shorten(official))
	}
	return path.Join(parsed.Host, parsed.Path), nil
}

// isPlainFileURL reports whether an HTTP URL has only a host and a path, and both are safe as names of files.
func isPlainFileURL(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	onlyHostAndPath := u.Hostname() != "" && u.User == nil && u.RawQuery == "" && u.Fragment == ""
	return isHTTP && onlyHostAndPath && safePath.MatchString(u.Path) && safePath.MatchString("/"+u.Hostname())
}
