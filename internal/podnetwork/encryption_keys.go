// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

// publicationKey is the only annotation that an agent may write, and only on its own Node.
const publicationKey = "slipway.dev/wireguard"

// publication is what a node tells the others, and Slipway's controllers.
type publication struct {
	Mode string `json:"mode"`
	Key  string `json:"key,omitempty"` // public, in base64
	MTU  int    `json:"mtu,omitempty"` // of the device
	// Problem says why the device does not work or, in the mode optional, why the node cannot require encryption yet.
	Problem string `json:"problem,omitempty"`
}

func (p publication) key() (key wireGuardKey, valid bool) {
	raw, err := base64.StdEncoding.DecodeString(p.Key)
	copy(key[:], raw)
	return key, err == nil && len(raw) == len(key) && key != wireGuardKey{}
}

const keyFile, nodesFile = "private-key", "nodes.json"

// privateKey returns the key of a Node object. It survives a reboot, so the others need no API server to accept the node again.
// A later Node on the same host gets another one, so the key of a removed Node never works again.
func privateKey(dir, uid string) (private wireGuardKey, public string, err error) {
	content, err := os.ReadFile(filepath.Join(dir, keyFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return private, "", err
	}
	if raw, ours := bytes.CutPrefix(content, []byte(uid+"\n")); ours && len(raw) == len(private) {
		private = wireGuardKey(raw)
	} else {
		_, _ = rand.Read(private[:])
		private[0], private[31] = private[0]&248, private[31]&127|64 // as the device reports it (RFC 7748, section 5)
		if err := writePrivate(dir, keyFile, append([]byte(uid+"\n"), private[:]...)); err != nil {
			return private, "", fmt.Errorf("store the private key: %w", err)
		}
	}
	key, err := ecdh.X25519().NewPrivateKey(private[:])
	if err != nil {
		return private, "", err
	}
	return private, base64.StdEncoding.EncodeToString(key.PublicKey().Bytes()), nil
}

// writePrivate replaces a file that only root can read.
func writePrivate(dir, name string, content []byte) error {
	temp := filepath.Join(dir, name+".new")
	file, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(temp, filepath.Join(dir, name))
}

// startPublisher returns a function that sets the annotation in the background, so that no repair waits for the API server. It retries
// the last request until that succeeds. An empty publication removes the annotation.
func startPublisher(ctx context.Context, client *rest.RESTClient, log *slog.Logger) func(node, publication) {
	var latest atomic.Pointer[node]
	due := newWakeup()
	go func() {
		for failures := 0; ; {
			select {
			case <-ctx.Done():
				return
			case <-due:
			}
			self := latest.Load()
			err := client.Patch(types.MergePatchType).Resource("nodes").Name(self.Name).Body(publicationPatch(*self)).Timeout(2 * dialTimeout).Do(ctx).Error()
			if err == nil {
				failures = 0
				continue
			}
			failures++
			if failures%60 == 3 { // the right comes a moment after the agent
				log.Warn("cannot publish the node's key; retrying", "error", err)
			}
			time.Sleep(time.Second)
			due.send()
		}
	}()
	return func(self node, value publication) {
		// The second condition replaces a request that is still being retried.
		if last := latest.Load(); self.WireGuard != value || last != nil && last.WireGuard != value {
			self.WireGuard = value
			latest.Store(&self)
			due.send()
		}
	}
}

// publicationPatch has the UID, so that it fails for a later Node of the same name.
func publicationPatch(self node) []byte {
	var value any
	if self.WireGuard != (publication{}) {
		text, _ := json.Marshal(self.WireGuard)
		value = string(text)
	}
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"uid": self.UID, "annotations": map[string]any{publicationKey: value}}})
	return patch
}
