// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/slipway-project/slipway/internal/system/platform"
)

const maxKeyBytes = 1 << 20

// CreateKey writes a new key to a new file, readable only by its owner, and returns the public key.
func CreateKey(path string, now time.Time) (recipient string, err error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", fmt.Errorf("generate key: %w", err)
	}
	recipient = identity.Recipient().String()
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("%q already exists and is not overwritten: choose another name, or pass the public key of an existing key with --recipient", path)
	}
	if err != nil {
		return "", fmt.Errorf("write key: %w", err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
			_ = os.Remove(path)
			err = fmt.Errorf("write key %q: %w", path, err)
		}
	}()
	platform.KeepPrivate(file)
	// The format of age-keygen, which age reads too.
	if _, err = fmt.Fprintf(file, "# Key for backups of Slipway. Everyone with this file can read them.\n# created: %s\n# public key: %s\n%s\n",
		now.UTC().Format(time.RFC3339), recipient, identity); err != nil {
		return "", err
	}
	if err = file.Sync(); err != nil {
		return "", err
	}
	if err = file.Close(); err != nil {
		return "", err
	}
	return recipient, syncFolder(filepath.Dir(path))
}

// Recipients are public keys.
type Recipients []age.Recipient

// ParseRecipients parses public keys (age1...), and checks that they can be combined.
func ParseRecipients(texts []string) (Recipients, error) {
	var recipients Recipients
	for _, text := range texts {
		if secretKey.MatchString(text) {
			return nil, errors.New("this is a secret key, which you should keep elsewhere: pass the public key, which starts with age1")
		}
		found, err := age.ParseRecipients(strings.NewReader(strings.TrimFunc(text, isInvisible)))
		if err != nil || len(found) != 1 {
			return nil, fmt.Errorf("%.80q is not a public key: pass the text in the key file that starts with age1", text)
		}
		recipients = append(recipients, found[0])
	}
	if _, err := age.Encrypt(io.Discard, recipients...); err != nil {
		return nil, err
	}
	return recipients, nil
}

// Encrypt returns an encrypted stream, and a key that opens only this stream.
func (r Recipients) Encrypt(plain io.Reader) (io.Reader, Key, error) {
	recorder := &fileKeyRecorder{Recipient: r[0]}
	encrypted, err := age.EncryptReader(plain, append(Recipients{recorder}, r[1:]...)...)
	return encrypted, Key{age.NewInjectedFileKeyIdentity(recorder.fileKey)}, err
}

// Key has one or more secret keys.
type Key []age.Identity

// secretKey matches a key also if it is damaged, or in lower case.
var secretKey = regexp.MustCompile(`(?i)AGE-SECRET-KEY-[-A-Z0-9]+`)

// isInvisible matches white space, byte order marks and whatever else is not in a key.
func isInvisible(letter rune) bool { return letter <= ' ' || letter > '~' }

// ReadKey reads the secret keys from a file of CreateKey or age-keygen. Keys are restored in emergencies, from password
// managers, mails and editors, so it accepts any text around them, and UTF-16.
func ReadKey(from io.Reader) (Key, error) {
	raw, err := io.ReadAll(io.LimitReader(from, maxKeyBytes))
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	// A key is ASCII, to which UTF-16 adds only zero bytes.
	text := strings.NewReplacer("\x00", "", "\r", "\n").Replace(string(raw))
	var key Key
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimFunc(line, isInvisible), "#") {
			continue
		}
		for _, found := range secretKey.FindAllString(line, -1) {
			identities, err := age.ParseIdentities(strings.NewReader(strings.ToUpper(found)))
			if err != nil {
				// Do not wrap the library's error, which may quote the key.
				return nil, errors.New("the key is incomplete or has a wrong character: copy the whole line AGE-SECRET-KEY-... again, without a line break in it")
			}
			key = append(key, identities...)
		}
	}
	switch content := strings.TrimFunc(text, isInvisible); {
	case len(key) > 0:
		return key, nil
	case strings.HasPrefix(content, ageHeader), strings.HasPrefix(content, "-----BEGIN AGE ENCRYPTED FILE-----"):
		return nil, errors.New("this is a backup or an encrypted key: pass a key file with a line AGE-SECRET-KEY-..., and decrypt it first with age -d if necessary")
	case strings.HasPrefix(content, "age1"):
		return nil, errors.New("this is a public key, which cannot decrypt: pass the key file with the line AGE-SECRET-KEY-...")
	}
	return nil, errors.New("this is not a key: pass the file that slipway backup key wrote, with a line AGE-SECRET-KEY-...")
}

// fileKeyRecorder keeps the key of a file while it is written, so that the file can be verified without
// the user's secret key.
type fileKeyRecorder struct {
	age.Recipient
	fileKey []byte
}

// WrapWithLabels also returns the labels with which age rejects incompatible recipients.
func (k *fileKeyRecorder) WrapWithLabels(fileKey []byte) ([]*age.Stanza, []string, error) {
	k.fileKey = append([]byte(nil), fileKey...)
	if labelled, ok := k.Recipient.(age.RecipientWithLabels); ok {
		return labelled.WrapWithLabels(fileKey)
	}
	stanzas, err := k.Wrap(fileKey)
	return stanzas, nil, err
}
