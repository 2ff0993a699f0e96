// SPDX-License-Identifier: Apache-2.0

package components

import (
	"strings"
	"testing"
)

const configText = `
aws_region: eu-west-1
EXP_MACHINE_POOL: true
providers:
- {name: rack, type: InfrastructureProvider, url: "file:///repository/infrastructure-rack/v1.0.0/components.yaml"}
- {name: fork, type: BootstrapProvider, url: "https://github.com/team/fork/releases/v2.0.0/bootstrap-components.yaml"}
`

func TestLocate(t *testing.T) {
	config, err := parseConfig([]byte(configText))
	if err != nil {
		t.Fatal(err)
	}
	const aws = "https://github.com/kubernetes-sigs/cluster-api-provider-aws/releases/"
	for argument, want := range map[string]Source{
		"aws":                           {URL: aws + "latest/download/infrastructure-components.yaml", Name: "infrastructure-aws", Official: true, Implicit: true},
		"aws:v2.13.0":                   {URL: aws + "download/v2.13.0/infrastructure-components.yaml", Name: "infrastructure-aws", Version: "v2.13.0", Official: true},
		"rack:v1.1.0":                   {Path: "/repository/infrastructure-rack/v1.1.0/components.yaml", Name: "infrastructure-rack", Version: "v1.1.0"},
		"bootstrap-fork":                {URL: "https://github.com/team/fork/releases/download/v2.0.0/bootstrap-components.yaml", Name: "bootstrap-fork", Version: "v2.0.0", Implicit: true},
		"https://example.com/v3.1.4/a":  {URL: "https://example.com/v3.1.4/a", Version: "v3.1.4"},
		"my provider/components 1.yaml": {Path: "my provider/components 1.yaml"},
	} {
		if got, err := config.Locate(argument); got != want || err != nil {
			t.Errorf("%s: got %#v, %v", argument, got, err)
		}
	}
	for argument, want := range map[string]string{
		"amazon": "or one of: addon-helm, aws,", "aws:2.13": "as in aws:v1.2.3", "aws:../../x": "not a version", "cluster-api": "Slipway itself",
	} {
		if _, err := config.Locate(argument); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", argument, err, want)
		}
	}
}

func TestEnvironmentPrecedesTheFile(t *testing.T) {
	config, err := parseConfig([]byte(configText))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_REGION", "")
	for name, want := range map[string]string{"AWS_REGION": "", "EXP_MACHINE_POOL": "true"} {
		if got, found := config.Variable(name); got != want || !found {
			t.Errorf("%s is %q", name, got)
		}
	}
}

func TestAddressHidesSecrets(t *testing.T) {
	if got := (Source{URL: "https://user:secret@example.com/a.yaml?token=secret"}).String(); strings.Contains(got, "secret") {
		t.Errorf("got %s", got)
	}
}
