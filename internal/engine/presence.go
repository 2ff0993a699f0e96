// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// pollSpacing limits a process without a watch to 20 polls a second. With more than 600 polled Secrets, it notices a loss later.
const pollSpacing = 50 * time.Millisecond

// OnlyPresence is for a controller that polls whether a Secret exists. Reader.APIReader may then leave the object empty, and keeps no content
// in memory. Only the API server answers that a Secret is missing.
func OnlyPresence() client.GetOption { return presenceOption{} }

type presenceOption struct{}

func (presenceOption) ApplyToGet(*client.GetOptions) {}

func (k *KnownObjects) checkPresence(ctx context.Context, key Key) error {
	version, watched := k.version(ctx, knownKey{secretsResource, key})
	k.mu.Lock()
	seen, remembered := k.present[key]
	isRecent := remembered && k.now().Sub(seen).Abs() < k.presenceTTL()
	k.mu.Unlock()
	if version != "" || !watched && isRecent {
		return nil
	}
	err := k.Reader.Get(ctx, key, &corev1.Secret{})
	k.mu.Lock()
	defer k.mu.Unlock()
	if err == nil {
		k.present[key] = k.now()
	} else {
		delete(k.present, key)
	}
	return err
}

func (k *KnownObjects) presenceTTL() time.Duration {
	return max(unwatchedTTL, time.Duration(len(k.present))*pollSpacing)
}

// evictPresence forgets the Secrets that nobody polls any longer.
func (k *KnownObjects) evictPresence() {
	k.mu.Lock()
	defer k.mu.Unlock()
	oldest := k.now().Add(-3 * k.presenceTTL())
	maps.DeleteFunc(k.present, func(_ Key, seen time.Time) bool { return seen.Before(oldest) })
}
