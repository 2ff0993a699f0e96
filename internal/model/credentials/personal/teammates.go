// SPDX-License-Identifier: Apache-2.0

package personal

import (
	"errors"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// TeammatesNamespace has the accounts of slipway access grant.
	TeammatesNamespace = "slipway-users"
	// ExpiresAnnotation on an account has the end of its token.
	ExpiresAnnotation = "slipway.dev/expires"
)

// Teammate returns the name of a user's account in TeammatesNamespace.
func Teammate(authenticated string) (name string, ok bool) {
	return strings.CutPrefix(authenticated, "system:serviceaccount:"+TeammatesNamespace+":")
}

// TeammateLifetime returns the longest lifetime of a certificate for the sender of a request. account is empty if it is missing.
// RBAC knows only names, so without the UID a revoked user's request would get the rights of the next user of that name.
func TeammateLifetime(account *corev1.ServiceAccount, senderUID string, now time.Time) (time.Duration, error) {
	if account.UID == "" || string(account.UID) != senderUID {
		return 0, errors.New("your access was revoked; ask the administrator of the management cluster")
	}
	lifetime := MaxLifetime
	if end, err := time.Parse(time.RFC3339, account.Annotations[ExpiresAnnotation]); err == nil {
		lifetime = min(lifetime, end.Sub(now))
	}
	if lifetime <= 0 {
		return 0, errors.New("your access has expired; ask the administrator of the management cluster")
	}
	return lifetime, nil
}
