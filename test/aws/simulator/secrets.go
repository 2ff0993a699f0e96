// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// serveJSON answers Secrets Manager, and the search for resources that a cloud controller manager has created.
func (c *cloud) serveJSON(w http.ResponseWriter, r *http.Request, target string) {
	w.Header().Set("Content-Type", "application/x-amz-json-1.1")
	var given struct {
		Name, SecretID string
		SecretBinary   []byte
	}
	err := json.NewDecoder(r.Body).Decode(&given)
	name := given.Name + given.SecretID
	response := map[string]string{"ARN": "arn:aws:secretsmanager:" + region + ":" + account + ":secret:" + name, "Name": name}
	switch _, operation, _ := strings.Cut(target, "."); {
	case err == nil && operation == "CreateSecret":
		c.secrets[name] = given.SecretBinary
	case err == nil && operation == "DeleteSecret":
		delete(c.secrets, name)
	case operation == "GetResources":
		response = map[string]string{}
	default:
		w.WriteHeader(http.StatusBadRequest)
		response = map[string]string{"__type": "UnknownOperationException", "message": "the simulator cannot carry out " + target}
	}
	_ = json.NewEncoder(w).Encode(response) // the client reports a broken answer
}

// secretScript matches the provider's script that fetches the bootstrap data from Secrets Manager in chunks.
var secretScript = regexp.MustCompile(`(?s)SECRET_PREFIX="([^"]+)".*?CHUNKS="(\d+)"`)

// userData returns the bootstrap data of an instance.
func (c *cloud) userData(encoded string) ([]byte, error) {
	data, err := base64.StdEncoding.DecodeString(encoded)
	if err == nil {
		data, err = decompress(data)
	}
	script := secretScript.FindSubmatch(data)
	if script == nil {
		return data, err
	}
	chunks, _ := strconv.Atoi(string(script[2]))
	data = nil
	for i := range chunks {
		data = append(data, c.secrets[fmt.Sprintf("%s-%d", script[1], i)]...)
	}
	return decompress(data)
}

func decompress(data []byte) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		return data, nil
	}
	reader, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(reader)
}
