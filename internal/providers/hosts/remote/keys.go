// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// ParseCertificate reads a file *-cert.pub; nil if it has no user certificate.
func ParseCertificate(text string) *ssh.Certificate {
	key, _, _, _, _ := ssh.ParseAuthorizedKey([]byte(text))
	if certificate, ok := key.(*ssh.Certificate); ok && certificate.CertType == ssh.UserCert {
		return certificate
	}
	return nil
}

// endOf is zero for nil, and for a certificate that lasts for centuries.
func endOf(certificate *ssh.Certificate) time.Time {
	if certificate == nil || certificate.ValidBefore > 1<<34 {
		return time.Time{}
	}
	return time.Unix(int64(certificate.ValidBefore), 0).UTC()
}

// CertificateEnd returns when the first certificate of the logins expires; zero if none does.
func (t Target) CertificateEnd() time.Time {
	own, jump := endOf(ParseCertificate(t.Server.Certificate)), endOf(ParseCertificate(t.Jump.Certificate))
	if own.IsZero() || !jump.IsZero() && jump.Before(own) {
		return jump
	}
	return own
}

func (s Server) signer() (ssh.Signer, error) {
	problem := &hosts.Problem{Reason: hostsv1.LoginFailedReason, Remedy: "store another with slipway host add --key"}
	signer, err := ssh.ParsePrivateKey([]byte(s.PrivateKey))
	if err != nil { // it may quote the key
		problem.Message = fmt.Sprintf("the private key for %s is invalid or has a passphrase", s)
		return nil, problem
	}
	if s.Certificate == "" {
		return signer, nil
	}
	if certificate := ParseCertificate(s.Certificate); certificate != nil {
		if signer, err = ssh.NewCertSigner(certificate, signer); err == nil {
			return signer, nil
		}
	}
	problem.Message = fmt.Sprintf("the certificate for %s is invalid or belongs to another key", s)
	return nil, problem
}

// refusal explains why a server accepts none of some keys.
func refusal(server Server, signers []ssh.Signer) *hosts.Problem {
	var names []string
	remedy := "add its public key to that user's ~/.ssh/authorized_keys; sshd must allow that user, and ask for no second factor"
	for _, signer := range signers {
		certificate, certified := signer.PublicKey().(*ssh.Certificate)
		switch end := endOf(certificate); {
		case !certified:
			names = append(names, "the key "+ssh.FingerprintSHA256(signer.PublicKey()))
		case !end.IsZero() && end.Before(time.Now()):
			names, remedy = append(names, "a certificate that expired at "+end.Format(time.RFC3339)), "renew the certificate, and run slipway host add again"
		default:
			names = append(names, fmt.Sprintf("a certificate with the principals %.100q", strings.Join(certificate.ValidPrincipals, ",")))
			remedy = "check the principals, and TrustedUserCAKeys of its sshd"
		}
	}
	return &hosts.Problem{Reason: hostsv1.LoginFailedReason, Remedy: remedy,
		Message: fmt.Sprintf("%s refuses %s for %s", server, strings.Join(names, " and "), server.User)}
}

// question is a key without its private part. A server asks for a signature only after it has accepted the public part.
type question struct {
	key      ssh.PublicKey
	accepted bool
}

func (q *question) PublicKey() ssh.PublicKey { return q.key }

func (q *question) Sign(io.Reader, []byte) (*ssh.Signature, error) {
	q.accepted = true
	return nil, errors.New("the key is accepted")
}

// SignWithAlgorithm makes the library offer RSA keys with SHA-2.
func (q *question) SignWithAlgorithm(io.Reader, []byte, string) (*ssh.Signature, error) {
	return q.Sign(nil, nil)
}

// AcceptedKey returns the index of the first public key or certificate that a server accepts, without logging in.
func (p *Pool) AcceptedKey(ctx context.Context, target Target, keys []ssh.PublicKey) (int, error) {
	dial, done, err := p.dialerFor(ctx, target)
	if err != nil {
		return 0, err
	}
	defer done()
	var questions []ssh.Signer
	for _, key := range keys {
		questions = append(questions, &question{key: key})
	}
	client, err := p.timing.loginWith(ctx, dial, target.Server, questions...)
	if err == nil { // the server needs no key
		_ = client.Close()
	}
	if at := slices.IndexFunc(questions, func(q ssh.Signer) bool { return q.(*question).accepted }); at >= 0 {
		return at, nil
	}
	return 0, err
}
