// SPDX-License-Identifier: Apache-2.0

package manifest

import "fmt"

// Text returns a text in UTF-8 with Unix line ends, for callers that change it before Read. The error is an *Error.
func Text(raw []byte) (string, error) {
	if len(raw) > MaxBytes {
		return "", &Error{Problem: fmt.Sprintf("the text is larger than %d MiB; split it", MaxBytes>>20)}
	}
	return decodeText(raw)
}

// ReadSettings returns the fields of a configuration file, which need not be a Kubernetes object. The error is an *Error.
func ReadSettings(raw []byte) (map[string]any, error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	documents, err := splitDocuments(text)
	if err != nil || len(documents) == 0 {
		return nil, err
	}
	values, err := (&reader{}).values(documents[0])
	if err != nil || len(values) == 0 {
		return nil, err
	}
	fields, ok := values[0].content.(map[string]any)
	if !ok && values[0].content != nil || len(documents)+len(values) > 2 {
		return nil, &Error{Problem: "expected one document with names and values"}
	}
	return fields, nil
}
