// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

const (
	maxConfigBytes = 4 << 20
	// loginTimeout leaves time for a credential helper that asks for a passphrase.
	loginTimeout = 2 * time.Minute
)

// stallTimeout is the longest time without a byte from the registry. Tests shorten it.
var stallTimeout = 30 * time.Second

// Image is an image with a fixed content.
type Image struct {
	// Name is the reference as in a Pod.
	Name string `json:"image"`
	// Digest is that of the index if there is one, so that it also serves a machine of another architecture.
	Digest     string   `json:"digest"`
	Entrypoint []string `json:"entrypoint,omitempty"`
	Cmd        []string `json:"cmd,omitempty"`
}

// Pinned returns the name with the digest.
func (i Image) Pinned() string {
	tagged, _, _ := strings.Cut(i.Name, "@")
	return tagged + "@" + i.Digest
}

// Resolve asks the registry for the digest and the command of an image, which must have a build for this machine.
func Resolve(ctx context.Context, reference string) (Image, error) {
	found := Image{Name: reference}
	err := withImage(ctx, reference, func(digest v1.Hash, _ v1.Image, config v1.Config) error {
		found.Digest, found.Entrypoint, found.Cmd = digest.String(), config.Entrypoint, config.Cmd
		return nil
	})
	return found, err
}

// withImage calls use with the build for this machine. Its errors contain no credentials.
func withImage(ctx context.Context, reference string, use func(v1.Hash, v1.Image, v1.Config) error) error {
	parsed, err := name.ParseReference(reference)
	if err != nil {
		if before, _, found := strings.Cut(reference, "@"); found {
			// The part before the @ may be a password.
			return fmt.Errorf("the image ending in %q is invalid; write REGISTRY/NAME:TAG or REGISTRY/NAME@sha256:DIGEST", reference[len(before):])
		}
		return fmt.Errorf("the image %q is invalid; write REGISTRY/NAME:TAG", reference)
	}
	registry := parsed.Context().RegistryStr()
	local := isLoopback((&url.URL{Host: registry}).Hostname())
	if local {
		parsed, _ = name.ParseReference(reference, name.Insecure) // it is valid
	}
	connections := &http.Transport{Proxy: proxyFor, ForceAttemptHTTP2: true}
	defer connections.CloseIdleConnections()
	login, loginWorks := findLogin(ctx, parsed.Context())
	top, err := remote.Get(parsed, remote.WithContext(ctx), remote.WithAuth(login), remote.WithUserAgent("slipway"),
		remote.WithTransport(guard{connections, local}))
	var build v1.Image
	var config v1.Config
	if err == nil {
		build, config, err = chooseBuild(top)
	}
	if err == nil {
		err = use(top.Digest, build, config)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("image %s: %s", reference, explain(err, registry, loginWorks))
	}
	return nil
}

// findLogin reads the login of docker or podman. A broken one does not matter for a public image, and its error can quote a password.
func findLogin(ctx context.Context, repository name.Repository) (login authn.Authenticator, works bool) {
	found := make(chan authn.Authenticator, 1)
	go func() {
		login, _ := authn.DefaultKeychain.Resolve(repository) // nil after an error
		found <- login
	}()
	select {
	case login = <-found:
	case <-ctx.Done():
	case <-time.After(loginTimeout):
	}
	if login == nil {
		return authn.Anonymous, false
	}
	return login, true
}

func chooseBuild(top *remote.Descriptor) (v1.Image, v1.Config, error) {
	open := top.Image
	if top.MediaType.IsIndex() {
		open = func() (v1.Image, error) { return chooseFromIndex(top) }
	}
	build, err := open()
	if err != nil {
		return nil, v1.Config{}, err
	}
	manifest, err := build.Manifest()
	if err != nil {
		return nil, v1.Config{}, err
	}
	if size := manifest.Config.Size; size < 0 || size > maxConfigBytes {
		return nil, v1.Config{}, fmt.Errorf("its configuration is larger than %d MiB", maxConfigBytes>>20)
	}
	file, err := build.ConfigFile()
	if err != nil {
		return nil, v1.Config{}, err
	}
	// In an index, cross-compiled builds often keep the architecture of their base image.
	if built := file.Platform(); !top.MediaType.IsIndex() && built != nil && built.Architecture != "" && !fits(built) {
		return nil, v1.Config{}, platformError([]string{built.String()})
	}
	return build, file.Config, nil
}

func chooseFromIndex(top *remote.Descriptor) (v1.Image, error) {
	index, err := top.ImageIndex()
	if err != nil {
		return nil, err
	}
	list, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	var others []string
	for _, one := range list.Manifests {
		switch {
		case one.Platform == nil || fits(one.Platform):
			return index.Image(one.Digest)
		case one.Platform.OS != "unknown": // an attestation
			others = append(others, one.Platform.String())
		}
	}
	return nil, platformError(others)
}

func fits(built *v1.Platform) bool {
	return built.OS == "linux" && built.Architecture == runtime.GOARCH
}

func platformError(built []string) error {
	slices.Sort(built)
	return fmt.Errorf("it is built for %s, and this machine is linux/%s; name another image in clusterctl.yaml, or give a build for this machine with --program",
		strings.Join(slices.Compact(built), ", "), runtime.GOARCH)
}

// explain leaves out the answers of servers, which can repeat a login, and URLs, which can have a token.
func explain(err error, registry string, loginWorks bool) string {
	var answer *transport.Error
	var request *url.Error
	switch {
	case errors.As(err, &answer):
		status := fmt.Sprintf("the registry answered %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
		switch refused := answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden; {
		case refused && !loginWorks:
			return status + ", and Docker's config.json or its credential helper does not work; repair it with: docker login " + registry
		case refused:
			return status + "; check the name of the image, and log in with: docker login " + registry
		case answer.StatusCode == http.StatusNotFound:
			return status + "; check the name, the tag and the digest of the image"
		}
		return status
	case errors.As(err, &request):
		return phrase.FirstLine(request.Err.Error()) + "; check the network and HTTPS_PROXY, or name a mirror under images in clusterctl.yaml"
	case foreign.WrongDigest(err):
		return "the registry sent data with a wrong digest; its copy is damaged, or a proxy changes downloads"
	}
	return phrase.FirstLine(err.Error())
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// proxyFor decides for each request, because tokens and layers come from other hosts.
func proxyFor(request *http.Request) (*url.URL, error) {
	if proxy := proxies.ForServer(request.URL.String()); proxy != nil {
		return proxy(request)
	}
	return nil, nil
}

// guard ends requests that stall. It also refuses plain HTTP to other machines, which the library allows in private networks.
type guard struct {
	next http.RoundTripper
	// local is true for a registry on loopback.
	local bool
}

func (g guard) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Scheme != "https" && (!g.local || !isLoopback(request.URL.Hostname())) {
		return nil, errors.New("only a registry on loopback may use plain HTTP")
	}
	ctx, cancel := context.WithCancelCause(request.Context())
	stalled := fmt.Errorf("the registry has sent nothing for %s", stallTimeout)
	body := &watchedBody{ctx: ctx, cancel: cancel, timer: time.AfterFunc(stallTimeout, func() { cancel(stalled) })}
	response, err := g.next.RoundTrip(request.WithContext(ctx))
	if err = body.pause(err); err != nil {
		cancel(nil)
		return nil, err
	}
	body.ReadCloser, response.Body = response.Body, body
	return response, nil
}

// watchedBody runs its timer only while it waits for the server.
type watchedBody struct {
	io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
}

func (b *watchedBody) pause(err error) error {
	b.timer.Stop()
	if err != nil && b.ctx.Err() != nil {
		return context.Cause(b.ctx)
	}
	return err
}

func (b *watchedBody) Read(into []byte) (int, error) {
	b.timer.Reset(stallTimeout)
	n, err := b.ReadCloser.Read(into)
	return n, b.pause(err)
}

func (b *watchedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
