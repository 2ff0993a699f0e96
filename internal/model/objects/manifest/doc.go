// SPDX-License-Identifier: Apache-2.0

// Package manifest reads Kubernetes objects from YAML and JSON as people, editors and shells save it: in UTF-8 or
// UTF-16, with any line ends, in several documents, in Lists, or as a sequence of JSON values.
//
// Values are the same as in kubectl. The package reads all of a text or returns an error with the document and the
// line. A warning reports duplicate keys. Time and memory are proportional to the size of the text, which is limited.
//
// It is pure: it opens no files.
package manifest
