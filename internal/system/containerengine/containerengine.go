// SPDX-License-Identifier: Apache-2.0

// Package containerengine finds Docker or Podman and gives it images. Builds and the provider share it, because images and machines must be
// in the same engine.
package containerengine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/proxies"
)

// Addresses returns the addresses to try and whether the user specified them.
func Addresses(host string) (hosts []string, given bool) {
	if host == "" {
		host = os.Getenv(client.EnvOverrideHost)
	}
	if host != "" {
		return []string{host}, true
	}
	hosts = []string{client.DefaultDockerHost}
	if runtime := os.Getenv("XDG_RUNTIME_DIR"); runtime != "" {
		hosts = append(hosts, "unix://"+runtime+"/docker.sock", "unix://"+runtime+"/podman/podman.sock")
	}
	return append(hosts, "unix:///run/podman/podman.sock"), false
}

// Dial returns a client if the engine at an address answers within five seconds.
func Dial(ctx context.Context, host string) (api *client.Client, version client.ServerVersionResult, err error) {
	if strings.HasPrefix(host, "ssh://") {
		return nil, version, errors.New("ssh addresses are not supported: forward the socket (ssh -L) and use its unix:// address")
	}
	if api, err = client.New(append(proxies.EngineOptions(host), client.WithAPIVersionFromEnv())...); err != nil {
		return nil, version, err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if version, err = api.ServerVersion(ctx, client.ServerVersionOptions{}); err != nil {
		_ = api.Close()
		return nil, version, err
	}
	return api, version, nil
}

// Load adds the images of an archive to the engine, which answers "200 OK" before it has processed them.
func Load(ctx context.Context, api *client.Client, archive io.Reader) error {
	result, err := api.ImageLoad(ctx, archive, client.ImageLoadWithQuiet(true))
	if err != nil {
		return err
	}
	defer result.Close()
	for messages := json.NewDecoder(result); ; {
		var message struct {
			Error       string // deprecated by Docker
			ErrorDetail *struct{ Message string }
		}
		switch err := messages.Decode(&message); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the engine's answer: %w", err)
		case message.ErrorDetail != nil:
			return errors.New(cmp.Or(message.ErrorDetail.Message, message.Error, "the engine names no cause"))
		case message.Error != "":
			return errors.New(message.Error)
		}
	}
}
