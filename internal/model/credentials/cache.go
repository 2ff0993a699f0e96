// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto"
	"crypto/x509"

	"github.com/slipway-project/slipway/internal/model/objects/parsed"
)

// These caches hold public data only, never private keys.
var (
	publicKeyCache   parsed.Cache[crypto.PublicKey]
	certificateCache parsed.Cache[[]*x509.Certificate]
	kubeconfigCache  parsed.Cache[Kubeconfig]
	// signatureCache has certificates followed by the certificate of the CA that signed them.
	signatureCache parsed.Cache[struct{}]
)
