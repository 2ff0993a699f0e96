// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"
	"golang.org/x/text/encoding/unicode"
)

func TestKeysAsPeopleSaveThem(t *testing.T) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	secret, public := identity.String(), identity.Recipient().String()
	file := "# Schlüssel\r\n# public key: " + public + "\r\n" + secret + "\r\n"
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy) string {
		text, _ := unicode.UTF16(order, mark).NewEncoder().String(file)
		return text
	}
	for name, text := range map[string]string{
		"byte order mark":      "\ufeff" + file,
		"mark before the key":  "\ufeff" + secret,
		"UTF-16LE":             utf16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE":             utf16(unicode.BigEndian, unicode.UseBOM),
		"UTF-16 without mark":  utf16(unicode.LittleEndian, unicode.IgnoreBOM),
		"indented":             "  # a comment\n\t" + secret + "\n",
		"trailing space":       secret + " \u00a0\n",
		"carriage returns":     strings.ReplaceAll(file, "\n", ""),
		"quoted in a mail":     "Public key: " + public + "\n> \"" + strings.ToLower(secret) + "\"\n",
		"a key in the comment": "\ufeff # AGE-SECRET-KEY-1OLD\n" + secret,
	} {
		if key, err := ReadKey(strings.NewReader(text)); err != nil || len(key) != 1 || fmt.Sprint(key[0]) != secret {
			t.Errorf("%s: got %d keys, %v", name, len(key), err)
		}
	}
	if _, err := ReadKey(strings.NewReader(secret[:40] + "\n" + secret[40:])); err == nil || !strings.Contains(err.Error(), "line break") {
		t.Errorf("a wrapped key: %v", err)
	}
	if _, err := ParseRecipients([]string{"\ufeff " + public + " \r"}); err != nil {
		t.Errorf("a public key with white space: %v", err)
	}
	if _, err := ParseRecipients([]string{"\ufeff" + secret}); err == nil || strings.Contains(err.Error(), secret[20:40]) {
		t.Errorf("a secret key as the recipient: %v", err)
	}
}

func FuzzReadKey(f *testing.F) {
	f.Add("\xff\xfe#\x00\n\x00A\x00GE-SECRET-KEY-1QQ")
	f.Fuzz(func(t *testing.T, text string) {
		if key, err := ReadKey(strings.NewReader(text)); (err == nil) == (len(key) == 0) {
			t.Errorf("got %d keys and %v", len(key), err)
		}
	})
}
