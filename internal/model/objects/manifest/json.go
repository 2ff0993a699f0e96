// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// jsonReader builds values from tokens: json.Unmarshal does not limit the depth enough, and ignores duplicate keys.
type jsonReader struct {
	*reader
	decoder *json.Decoder
	text    string
	// line is the line of offset countedTo in the whole text.
	line, countedTo int
}

// json decodes a document with a sequence of JSON values.
func (r *reader) json(d document) ([]value, error) {
	j := &jsonReader{reader: r, decoder: json.NewDecoder(strings.NewReader(d.text)), text: d.text, line: d.line}
	j.decoder.UseNumber()
	var found []value
	for {
		begin := int(j.decoder.InputOffset())
		begin += len(d.text[begin:]) - len(strings.TrimLeft(d.text[begin:], " \t\n"))
		if begin == len(d.text) {
			return found, nil
		}
		r.documents++
		one := value{document: r.documents, line: j.lineAt(begin)}
		var err error
		if one.content, err = j.value(0); err != nil {
			offset := int(j.decoder.InputOffset())
			if syntax := (*json.SyntaxError)(nil); errors.As(err, &syntax) {
				offset = max(offset, int(syntax.Offset)-1)
			}
			if errors.Is(err, io.EOF) {
				offset, err = len(d.text), errors.New("unexpected end")
			}
			return nil, &Error{Document: one.document, Line: j.lineAt(min(offset, len(d.text))), Problem: "invalid JSON: " + err.Error()}
		}
		found = append(found, one)
	}
}

// lineAt returns the line of an offset. Offsets must not decrease.
func (j *jsonReader) lineAt(offset int) int {
	if offset > j.countedTo {
		j.line += strings.Count(j.text[j.countedTo:offset], "\n")
		j.countedTo = offset
	}
	return j.line
}

func (j *jsonReader) value(level int) (any, error) {
	token, err := j.decoder.Token()
	if err != nil {
		return nil, err
	}
	if level > maxDepth {
		return nil, fmt.Errorf("nested more than %d levels deep", maxDepth)
	}
	switch token := token.(type) {
	case json.Number:
		return number(token)
	case json.Delim:
		if token == '{' {
			return j.object(level)
		}
		return j.list(level)
	default:
		return token, nil
	}
}

// number returns an int64 if possible, as unstructured objects need.
func number(text json.Number) (any, error) {
	if whole, err := text.Int64(); err == nil {
		return whole, nil
	}
	return text.Float64()
}

func (j *jsonReader) object(level int) (any, error) {
	fields := map[string]any{}
	for j.decoder.More() {
		token, err := j.decoder.Token()
		if err != nil {
			return nil, err
		}
		key, ok := token.(string)
		if !ok {
			return nil, fmt.Errorf("%v is not a key", token)
		}
		if _, twice := fields[key]; twice {
			j.warnDuplicateKey(j.documents, j.lineAt(int(j.decoder.InputOffset())), key)
		}
		if fields[key], err = j.value(level + 1); err != nil {
			return nil, err
		}
	}
	_, err := j.decoder.Token()
	return fields, err
}

func (j *jsonReader) list(level int) (any, error) {
	items := []any{}
	for j.decoder.More() {
		item, err := j.value(level + 1)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	_, err := j.decoder.Token()
	return items, err
}
