// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// minBareSecret is the length from which a secret is also replaced without quotes. Shorter ones are parts of ordinary words.
const minBareSecret = 4

// WithoutSecrets returns the error of an action with a message that contains none of the action's Secrets. API servers and
// webhooks quote the values that they refuse.
func WithoutSecrets(err error, action Action) error {
	// Machines get copies of the patched templates.
	if create, isCreate := action.(Create); isCreate {
		return RedactError(err, create.Object)
	}
	apply, _ := action.(Apply)
	return WithoutTexts(err, apply.Secrets)
}

// WithoutTexts returns an error whose message contains none of the secrets.
func WithoutTexts(err error, secrets []string) error {
	if err == nil || len(secrets) == 0 {
		return err
	}
	var forms []string
	for _, secret := range secrets {
		asJSON, _ := json.Marshal(secret) // a string has no error
		if secret != "" {
			forms = append(forms, strconv.Quote(secret), string(asJSON))
		}
		if len(secret) >= minBareSecret {
			forms = append(forms, secret)
		}
	}
	// The longest one wins where a secret contains another.
	slices.SortFunc(forms, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	pairs := make([]string, 0, 2*len(forms))
	for _, form := range forms {
		pairs = append(pairs, form, Redacted)
	}
	return redactedError{error: err, text: strings.NewReplacer(pairs...).Replace(err.Error())}
}

type redactedError struct {
	error
	text string
}

func (e redactedError) Error() string { return e.text }
func (e redactedError) Unwrap() error { return e.error }
