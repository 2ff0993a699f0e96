// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// minSecret keeps values such as 1 or "on" from making all output unreadable.
const minSecret = 4

// hidden removes secret values from output. It prevents accidents; a chart can always encode a value in another way.
type hidden struct {
	texts map[string]bool
	// numbers distinguish placeholders. A hash would allow guessing.
	numbers map[string]int
}

// addExcept adds all values at keys that public lacks.
func (h *hidden) addExcept(value, public any) {
	table, isTable := value.(map[string]any)
	if !isTable && public != nil {
		return
	}
	publicTable, _ := public.(map[string]any)
	for key, nested := range table {
		h.addExcept(nested, publicTable[key])
	}
	switch value := value.(type) {
	case []any:
		for _, nested := range value {
			h.addExcept(nested, nil)
		}
	case float64:
		h.add(fmt.Sprint(value))
		h.add(strconv.FormatFloat(value, 'f', -1, 64))
	case string:
		h.add(value)
		for line := range strings.Lines(value) { // templates indent them
			h.add(strings.TrimSpace(line))
		}
	}
}

// addReplaced adds the old values at the keys of secret values.
func (h *hidden) addReplaced(old, secret map[string]any) {
	for key, value := range secret {
		table, isTable := value.(map[string]any)
		if oldTable, ok := old[key].(map[string]any); ok && isTable {
			h.addReplaced(oldTable, table)
		} else {
			h.addExcept(old[key], nil)
		}
	}
}

func (h *hidden) add(text string) {
	if len(text) < minSecret {
		return
	}
	if h.texts == nil {
		h.texts = map[string]bool{}
	}
	inJSON, _ := json.Marshal(text) // cannot fail for a string
	inner := func(quoted string) string { return quoted[1 : len(quoted)-1] }
	inGo := inner(strconv.Quote(text))
	inSchemaError := strings.NewReplacer(`\"`, `"`, `'`, `\'`).Replace(inGo)
	for _, form := range []string{text, inGo, inSchemaError, inner(string(inJSON)), url.QueryEscape(text), base64.StdEncoding.EncodeToString([]byte(text))} {
		h.texts[form] = true
	}
}

var base64Run = regexp.MustCompile(`[A-Za-z0-9+/]{8,}=*`)

// replacer also finds secrets inside longer texts in base64, such as the header of basic authentication.
func (h *hidden) replacer(placeholder func(string) string) func(string) string {
	if len(h.texts) == 0 {
		return func(text string) string { return text }
	}
	longestFirst := slices.SortedFunc(maps.Keys(h.texts), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return func(text string) string {
		var pairs []string
		for _, run := range base64Run.FindAllString(text, -1) {
			decoded, err := base64.StdEncoding.DecodeString(run)
			if err == nil && slices.ContainsFunc(longestFirst, func(secret string) bool { return bytes.Contains(decoded, []byte(secret)) }) {
				pairs = append(pairs, run, placeholder(run))
			}
		}
		for _, secret := range longestFirst {
			if strings.Contains(text, secret) {
				pairs = append(pairs, secret, placeholder(secret))
			}
		}
		return strings.NewReplacer(pairs...).Replace(text)
	}
}

// inMessage also makes the message one line that fits into a condition.
func (h *hidden) inMessage(message string) string {
	message = h.replacer(func(string) string { return "(hidden)" })(foreign.WithoutQuotedObject(message))
	return strings.Join(strings.Fields(fmt.Sprintf("%.2000s", message)), " ")
}

func (h *hidden) numbered(text string) string {
	if h.numbers == nil {
		h.numbers = map[string]int{}
	}
	if h.numbers[text] == 0 {
		h.numbers[text] = len(h.numbers) + 1
	}
	return fmt.Sprintf("(hidden %d)", h.numbers[text])
}

// inManifest also sorts keys and drops comments.
func (h *hidden) inManifest(manifest string) (string, error) {
	var result []byte
	replace := h.replacer(h.numbered)
	for _, document := range documents(manifest) {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			return "", err
		}
		if len(object) == 0 {
			continue
		}
		text, err := yaml.Marshal(h.inValue(object, replace))
		if err != nil {
			return "", err
		}
		result = append(append(result, "---\n"...), text...)
	}
	return string(result), nil
}

func (h *hidden) inValue(value any, replace func(string) string) any {
	switch value := value.(type) {
	case map[string]any:
		isSecret := value["kind"] == "Secret"
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if isSecret && (key == "data" || key == "stringData") {
				value[key] = h.inValue(value[key], h.numbered)
			} else {
				value[key] = h.inValue(value[key], replace)
			}
		}
	case []any:
		for i := range value {
			value[i] = h.inValue(value[i], replace)
		}
	case float64:
		if text := strconv.FormatFloat(value, 'f', -1, 64); replace(text) != text {
			return replace(text)
		}
	case string:
		return replace(value)
	}
	return value
}
