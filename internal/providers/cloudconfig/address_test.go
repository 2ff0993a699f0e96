// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"go.yaml.in/yaml/v3"
)

func isYAML(content []byte) bool {
	for decoder := yaml.NewDecoder(bytes.NewReader(content)); ; {
		if err := decoder.Decode(&yaml.Node{}); err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// FuzzNodeAddress checks that only the configuration of a control plane changes, and that it stays valid.
func FuzzNodeAddress(f *testing.F) {
	for _, seed := range []string{
		"---\n---\nkind: InitConfiguration\nlocalAPIEndpoint:\n---\n- a\n",
		"kind: JoinConfiguration\ncontrolPlane: {localAPIEndpoint: {advertiseAddress: ''}}\n",
		"kind: JoinConfiguration\ndiscovery:\n       file:   {}\n",
		"kind: InitConfiguration\na: &x {}\nlocalAPIEndpoint: *x\n",
		"kind: InitConfiguration\nlocalAPIEndpoint: &x\na: *x\n",
		"#!/bin/sh\ncat <<EOF\nkind: InitConfiguration\nEOF\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		got := WithNodeAddress([]Step{WriteFile{Content: bytes.Clone(content)}}, "10.0.0.5")[0].(WriteFile).Content
		controlPlane := bytes.Contains(content, []byte("InitConfiguration")) || bytes.Contains(content, []byte("controlPlane"))
		if !bytes.Equal(got, content) && (!controlPlane || !isYAML(content) || !isYAML(got)) {
			t.Errorf("%q became %q", content, got)
		}
	})
}
