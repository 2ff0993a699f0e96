// SPDX-License-Identifier: Apache-2.0

package redaction

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/slipway-project/slipway/internal/providers/nodelogs"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const (
	// minLength is the length below which texts occur by chance.
	minLength = 6
	// minPlainLength is the same for a line or a word of a longer value that has only letters, because most of these are ordinary words.
	minPlainLength = 16
	// maxLength limits the work for each byte of a log. Longer values are learned in pieces.
	maxLength = 128
)

// common matches words with digits that are in many values and in most logs: dates, and the addresses in kubeconfigs.
var common = regexp.MustCompile(`^(\d{4}-\d\d-\d\d(T\d\d)?|https?://[\d.:]+|sha256|base64|x86_64|v\d(alpha|beta)\d|([\w.-]+\.)?(x-)?k8s\.io)$`)

// Learner collects secret values.
type Learner struct{ learned, secret, public sets.Set[string] }

// NewLearner returns an empty Learner.
func NewLearner() *Learner {
	return &Learner{sets.New[string](), sets.New[string](), sets.New[string]()}
}

// Learn remembers a value in the forms in which programs print it: whole, quoted, encoded, decoded, and by lines and words.
func (l *Learner) Learn(value string) {
	if len(value) < minLength || l.learned.Has(value) {
		return
	}
	l.learned.Insert(value)
	if len(value) <= maxLength {
		l.add(base64.RawStdEncoding.EncodeToString([]byte(value[:len(value)/3*3])))
	}
	for _, text := range []string{value, decode(value)} {
		text = strings.TrimSpace(text)
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if line == text || isUnusual(line) {
				l.addLine(line)
			}
		}
	}
}

func (l *Learner) addLine(line string) {
	forms := []string{line}
	// Messages and logs arrive with the secrets of a known form replaced.
	if len(line) < 1000 && strings.Contains(line, " ") && !strings.HasPrefix(line, "-----") && !l.secret.Has(line) {
		forms = append(forms, nodelogs.Redact(line))
	}
	for _, form := range slices.Compact(forms) {
		quoted := strconv.Quote(form)
		l.add(form, quoted[1:len(quoted)-1], phrase.OneLine(form))
	}
	// A password can contain the characters that divide a URL. Bytes that are not UTF-8, as in a file in Latin-1, may change on their way to a log.
	for _, separators := range []string{"\"'=", "\"'`=:,;@/\\&?|<>()[]{}\uFFFD"} {
		for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(separators, r) }) {
			if isUnusual(word) && word[0] != '/' && !strings.HasPrefix(word, "--") {
				l.add(word)
			}
			// Manifests have Secrets in base64.
			if decoded, err := base64.RawStdEncoding.DecodeString(word); err == nil && len(decoded) <= maxLength && utf8.Valid(decoded) {
				l.add(word, strings.TrimSpace(string(decoded)))
			}
		}
	}
}

func isUnusual(text string) bool {
	return len(text) >= minPlainLength || strings.ContainsAny(text, "0123456789!#%*+^~")
}

// decode reads the encodings of files in a KubeadmConfig. It returns nothing for other values.
func decode(value string) string {
	data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(value))
	if err != nil {
		data = []byte(value)
	}
	if unpacked, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(io.LimitReader(unpacked, 1<<20)) // a node would get the same beginning
	}
	if string(data) == value {
		return ""
	}
	return string(data)
}

func (l *Learner) add(texts ...string) {
	for _, text := range texts {
		if len(text) < minLength || l.secret.Has(text) {
			continue
		}
		harmless := common.MatchString(text) || measure.MatchString(text) || harmlessText.MatchString(text)
		if harmless {
			continue
		}
		for at := 0; at < len(text); at += maxLength {
			end := min(at+maxLength, len(text))
			l.secret.Insert(text[max(0, end-maxLength):end])
		}
	}
}

// keep protects texts that the reader gets anyway. Otherwise a command that names a cluster would remove that name everywhere.
func (l *Learner) keep(texts ...string) {
	for _, text := range texts {
		if !l.public.Has(text) && !strings.ContainsAny(text, " @") {
			l.public.Insert(text).Insert(strings.Split(text, "/")...).Insert(strings.Split(text, "-")...)
		}
	}
}

// Redactor returns a Redactor for the values that were learned so far.
func (l *Learner) Redactor() *Redactor {
	r := &Redactor{values: sets.List(l.secret.Difference(l.public)), starts: sets.New[string]()}
	for _, value := range r.values {
		r.starts.Insert(value[:minLength])
	}
	return r
}
