// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"bytes"
	"crypto"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// KeyringEnvironment is the variable with the path of further OpenPGP keys, for a mirror that signs its own files.
const KeyringEnvironment = "SLIPWAY_DEBIAN_KEYRING"

// hostKeyring can have keys that are newer than this program.
const hostKeyring = "/usr/share/keyrings/debian-archive-keyring.gpg"

// archiveKeys is the file hostKeyring of Debian's package debian-archive-keyring 2023.3+deb12u2.
//
//go:embed archive-keyring.gpg
var archiveKeys []byte

var (
	errUnknownKey   = errors.New("unknown key")
	errBadSignature = errors.New("bad signature")
)

// trustedKeys returns Debian's keys, and the keys in two files. The host's file may be missing or damaged.
func trustedKeys(ofHost, ofUser string) (openpgp.EntityList, error) {
	keys, err := openpgp.ReadKeyRing(bytes.NewReader(archiveKeys))
	if err != nil {
		return nil, fmt.Errorf("read Debian's archive keys: %w", err)
	}
	if more, err := readKeys(ofHost); err == nil {
		keys = append(keys, more...)
	}
	if ofUser == "" {
		return keys, nil
	}
	more, err := readKeys(ofUser)
	if err != nil {
		return nil, fmt.Errorf("read the keys of %s: %w; name a file with OpenPGP public keys, as gpg --export writes them", KeyringEnvironment, err)
	}
	return append(more, keys...), nil
}

// readKeys reads binary keys, or any number of armored blocks.
func readKeys(path string) (openpgp.EntityList, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, 16<<20))
	if err != nil {
		return nil, err
	}
	const begin = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
	var keys openpgp.EntityList
	blocks := strings.Split(string(data), begin)[1:]
	if len(blocks) == 0 {
		keys, err = openpgp.ReadKeyRing(bytes.NewReader(data))
	}
	for _, block := range blocks {
		more, blockErr := openpgp.ReadArmoredKeyRing(strings.NewReader(begin + block))
		keys, err = append(keys, more...), errors.Join(err, blockErr)
	}
	if err == nil && len(keys) == 0 {
		err = errors.New("it has no key")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return keys, nil
}

var strongHashes = []crypto.Hash{crypto.SHA224, crypto.SHA256, crypto.SHA384, crypto.SHA512, crypto.SHA3_256, crypto.SHA3_512}

// verify requires one good signature of a trusted key, and no bad one. Debian signs with several keys, so that
// it can replace them, and the library would check the first known one only.
func verify(keys openpgp.EntityList, content []byte, signatures io.Reader, now time.Time) error {
	good := false
	var unusable []string
	packets := packet.NewOpaqueReader(signatures)
	for range 16 {
		raw, err := packets.Next()
		if err != nil {
			break
		}
		parsed, err := raw.Parse()
		signature, ok := parsed.(*packet.Signature)
		var one bytes.Buffer
		if err != nil || !ok || signature.IssuerKeyId == nil || raw.Serialize(&one) != nil {
			continue
		}
		// The date of the release shows a clock that is behind, with a better message.
		at := now
		if signature.CreationTime.After(now) {
			at = signature.CreationTime
		}
		key := fmt.Sprintf("%016X", *signature.IssuerKeyId)
		_, _, err = openpgp.VerifyDetachedSignatureAndHash(keys, bytes.NewReader(content), &one, strongHashes, &packet.Config{Time: func() time.Time { return at }})
		switch {
		case err == nil:
			good = true
		case len(keys.KeysById(*signature.IssuerKeyId)) == 0:
			unusable = append(unusable, key)
		case errors.Is(err, pgperrors.ErrKeyExpired) || errors.Is(err, pgperrors.ErrKeyRevoked):
			unusable = append(unusable, key+" (expired or revoked)")
		default:
			return fmt.Errorf("%w of key %s (%w): the file has changed since it was signed, or the signature is too weak", errBadSignature, key, err)
		}
	}
	switch {
	case good:
		return nil
	case len(unusable) == 0:
		return fmt.Errorf("%w: it is damaged", errBadSignature)
	}
	return fmt.Errorf("signed with an %w: %s", errUnknownKey, strings.Join(unusable, ", "))
}
