// SPDX-License-Identifier: Apache-2.0

// Package registries reads the mirrors, authorities and credentials of a cluster in the format of k3s's registries.yaml, and turns them into
// files for containerd. Its errors quote no values, because a slip can put a password anywhere.
package registries

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

const (
	// Annotation on a Cluster names the Secret with the mirrors, authorities and credentials of its registries.
	Annotation = "slipway.dev/registries"
	// ChangedAnnotation on a Cluster changes with each slipway registries command, because the controllers do not watch Secrets.
	ChangedAnnotation = "slipway.dev/registries-changed"
	// Key is that of the file in the Secret.
	Key = "registries.yaml"
	// MaxSize limits the file with its certificates, in bytes.
	MaxSize = 900 << 10

	wildcard      = "*"
	maxRegistries = 100
	maxEndpoints  = 10
)

// File is the content of registries.yaml.
type File struct {
	Mirrors map[string]Mirror `yaml:"mirrors,omitempty"`
	Configs map[string]Config `yaml:"configs,omitempty"`
	// NoFallback keeps nodes from asking a registry that has mirrors. In k3s it is a flag.
	NoFallback bool `yaml:"disable-default-registry-endpoint,omitempty"`
}

// Mirror lists the servers that are asked before a registry.
type Mirror struct {
	Endpoints []string `yaml:"endpoint,omitempty"`
	// Rewrite is read only to be refused: it needs the containerd of k3s.
	Rewrite map[string]string `yaml:"rewrite,omitempty"`
}

// Config applies to one server, as a registry and as a mirror.
type Config struct {
	Auth Auth `yaml:"auth,omitempty"`
	TLS  TLS  `yaml:"tls,omitempty"`
}

// Auth has one kind of credentials.
type Auth struct {
	Username      string `yaml:"username,omitempty"`
	Password      string `yaml:"password,omitempty"`
	Auth          string `yaml:"auth,omitempty"`
	IdentityToken string `yaml:"identity_token,omitempty"`
	Token         string `yaml:"token,omitempty"`
}

// TLS has certificates as PEM, or their paths.
type TLS struct {
	CA         string `yaml:"ca,omitempty"`
	Cert       string `yaml:"cert,omitempty"`
	Key        string `yaml:"key,omitempty"`
	CAFile     string `yaml:"ca_file,omitempty"`
	CertFile   string `yaml:"cert_file,omitempty"`
	KeyFile    string `yaml:"key_file,omitempty"`
	SkipVerify bool   `yaml:"insecure_skip_verify,omitempty"`
}

var isHost = regexp.MustCompile(`^([a-zA-Z0-9][-a-zA-Z0-9.]{0,200}|\[[0-9a-fA-F:]{2,39}\])(:[0-9]{1,5})?$`).MatchString

// Parse checks a file, and replaces its paths by the content that read returns.
func Parse(text []byte, read func(path string) ([]byte, error)) (File, error) {
	f, err := decode(text)
	if err != nil {
		return File{}, err
	}
	if count := len(f.hosts()); count == 0 || count > maxRegistries {
		return File{}, fmt.Errorf("mirrors and configs must name 1 to %d registries", maxRegistries)
	}
	size := len(text)
	for _, host := range f.hosts() {
		if host != wildcard && !isHost(host) {
			return File{}, errors.New(`the keys of mirrors and configs must be HOST, HOST:PORT or "*", without https:// and a path`)
		}
		if err := f.Mirrors[host].check(); err != nil {
			return File{}, fmt.Errorf("mirrors of %s: %w", host, err)
		}
		if config, found := f.Configs[host]; found {
			if err := cmp.Or(config.Auth.check(host), config.TLS.complete(read)); err != nil {
				return File{}, fmt.Errorf("configs of %s: %w", host, err)
			}
			f.Configs[host] = config
			size += len(config.TLS.CA) + len(config.TLS.Cert) + len(config.TLS.Key)
		}
		if size > 2*MaxSize {
			return File{}, errTooLarge
		}
	}
	if len(f.Text()) > MaxSize {
		return File{}, errTooLarge
	}
	return f, nil
}

var errTooLarge = fmt.Errorf("it has more than %d KiB with its certificates", MaxSize>>10)

func decode(text []byte) (f File, _ error) {
	if len(text) > MaxSize {
		return f, errTooLarge
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&f); err != nil && !errors.Is(err, io.EOF) {
		problem := "invalid YAML; indent with spaces, and put * and passwords in quotes"
		if _, wrongField := errors.AsType[*yaml.TypeError](err); wrongField {
			problem = "a field is unknown, repeated or of the wrong type; slipway registries set --help shows the format"
		}
		if line := foreign.YAMLLine(err.Error()); line > 0 {
			problem = fmt.Sprintf("line %d: %s", line, problem)
		}
		return f, errors.New(problem)
	}
	for {
		var more any
		if err := decoder.Decode(&more); errors.Is(err, io.EOF) {
			return f, nil
		} else if err != nil || more != nil {
			return f, errors.New("it has several YAML documents; join them")
		}
	}
}

// FromSecret reads the file in a Secret. Paths name other keys of it, never files of the controllers' machine.
func FromSecret(secret *corev1.Secret) (File, error) {
	f, err := Parse(secret.Data[Key], func(name string) ([]byte, error) {
		if content, found := secret.Data[path.Base(name)]; found {
			return content, nil
		}
		return nil, errors.New("the Secret has no key with the name of that file")
	})
	if err != nil {
		err = fmt.Errorf("key %s of Secret %s: %w", Key, secret.Name, err)
	}
	return f, err
}

// Text returns the file for a Secret.
func (f File) Text() []byte {
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	_ = errors.Join(encoder.Encode(f), encoder.Close()) // plain values
	return text.Bytes()
}

func (f File) hosts() []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(f.Mirrors)), maps.Keys(f.Configs))
	slices.Sort(all)
	return slices.Compact(all)
}

func (m Mirror) check() error {
	switch {
	case len(m.Rewrite) > 0:
		return errors.New("rewrite is not supported; for a prefix, use an endpoint such as https://HOST/v2/PREFIX")
	case len(m.Endpoints) > maxEndpoints:
		return fmt.Errorf("list at most %d endpoints", maxEndpoints)
	case slices.ContainsFunc(m.Endpoints, func(text string) bool { return parseEndpoint(text) == nil }):
		return errors.New("an endpoint must be a URL such as https://HOST:PORT; credentials belong in configs")
	}
	return nil
}

// parseEndpoint returns nil for an invalid one.
func parseEndpoint(text string) *url.URL {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "https" || u.Scheme == "http")
	if !isHTTP || len(text) > 500 || !isHost(u.Host) || strings.ContainsAny(text, "@?#") {
		return nil
	}
	u.Path = strings.TrimRight(u.Path, "/")
	return u
}

func (a Auth) check(host string) error {
	kinds := slices.DeleteFunc([]string{a.Username, a.Auth, a.IdentityToken, a.Token}, func(text string) bool { return text == "" })
	pair, err := base64.StdEncoding.DecodeString(a.Auth)
	switch all := strings.Join(kinds, "") + a.Password; {
	case host == wildcard && all != "":
		return errors.New("every registry would get these credentials; name the host")
	case (a.Username == "") != (a.Password == ""):
		return errors.New("auth needs both username and password; put the password in quotes")
	case len(kinds) > 1:
		return errors.New("auth takes only one of username, auth, identity_token and token")
	case a.Auth != "" && (err != nil || !bytes.Contains(pair, []byte(":"))):
		return errors.New("auth.auth must be USER:PASSWORD in base64")
	case len(all) > 16<<10 || strings.ToValidUTF8(all, "") != all || strings.ContainsFunc(a.Token, unicode.IsControl):
		return errors.New("credentials must be text of at most 16 KiB, and a token one line")
	}
	return nil
}

func (t *TLS) complete(read func(string) ([]byte, error)) error {
	for _, field := range []struct {
		name          string
		file, content *string
	}{{"ca", &t.CAFile, &t.CA}, {"cert", &t.CertFile, &t.Cert}, {"key", &t.KeyFile, &t.Key}} {
		if *field.file == "" {
			continue
		}
		if *field.content != "" {
			return fmt.Errorf("tls takes only one of %[1]s and %[1]s_file", field.name)
		}
		content, err := read(*field.file)
		if err != nil {
			return fmt.Errorf("tls.%s_file: %w", field.name, err)
		}
		// The line break makes an empty file fail the checks below.
		*field.file, *field.content = "", strings.TrimSpace(strings.TrimPrefix(string(content), "\ufeff"))+"\n"
	}
	if t.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(t.CA)) {
		return errors.New("the CA has no certificate in PEM format")
	}
	if _, err := tls.X509KeyPair([]byte(t.Cert), []byte(t.Key)); err != nil && t.Cert+t.Key != "" {
		return errors.New("the client's certificate and key must be a pair in the format PEM")
	}
	return nil
}
