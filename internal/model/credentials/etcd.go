// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"crypto/x509/pkix"
	"fmt"
	"io"
	"time"
)

// NewEtcdClient generates a client certificate for the members of a stacked etcd, with an ECDSA key. It never
// outlives the CA. Its name grants nothing: etcd, as kubeadm runs it, accepts every client that its CA signed.
// It fails if ca has no key.
func NewEtcdClient(ca Pair, validity time.Duration, now time.Time, random io.Reader) (Pair, error) {
	pair, err := newClientCertificate(ca, pkix.Name{CommonName: "slipway-etcd-client"}, ECDSAP256, validity, now, random)
	if err != nil {
		return Pair{}, fmt.Errorf("make client certificate for etcd: %w", err)
	}
	return pair, nil
}
