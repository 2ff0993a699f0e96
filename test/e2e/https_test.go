// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// httpsGuide returns the steps of the guide, and its section on the Gateway API.
func (p *hostPool) httpsGuide() (steps, gatewayAPI string) {
	page, err := os.ReadFile(repoRoot + "/docs/guides/https.md")
	p.must(err)
	steps, gatewayAPI, _ = strings.Cut(strings.ReplaceAll(string(page), "$ curl ", "$ curl --noproxy '*' "), "\n## With the Gateway API\n")
	return steps, gatewayAPI
}

// followHTTPS returns the folder in which it has followed the guide.
func (p *hostPool) followHTTPS(replace ...string) string {
	folder := p.t.TempDir()
	home, err := os.UserCacheDir()
	p.must(errors.Join(err, os.Symlink(repoRoot+"/examples", folder+"/examples"), os.Symlink(home+"/slipway-tests/traefik", folder+"/traefik")))
	steps, _ := p.httpsGuide()
	p.followText(steps, folder, replace...)
	return folder
}

// followGatewayAPI continues in the folder of followHTTPS. The release's file joins the CRDs of the Go module with the same version, so the test uses those.
func (p *hostPool) followGatewayAPI(folder, address string) {
	_, section := p.httpsGuide()
	release := regexp.MustCompile(`https://\S+/gateway-api/releases/download/(v[\d.]+)/standard-install\.yaml`).FindStringSubmatch(section)
	if release == nil {
		p.t.Fatal("the guide names no release of the Gateway API")
	}
	download := exec.CommandContext(p.t.Context(), "go", "mod", "download", "-json", "sigs.k8s.io/gateway-api@"+release[1])
	download.Dir = folder // outside our modules, whose files of checksums it would extend
	var module struct{ Dir string }
	output, err := download.Output()
	if err := errors.Join(err, json.Unmarshal(output, &module)); err != nil {
		p.t.Fatalf("download the Gateway API: %v\n%s", err, output)
	}
	p.followText(section, folder, release[0], module.Dir+"/config/crd/standard", "10.0.0.200", address)
	p.followText("```console\n$ curl --noproxy '*' --silent --fail --retry 6 --retry-all-errors --cacert shop.crt --resolve shop.example:443:"+address+
		" https://shop.example\nWelcome\n```", folder) // the Ingress still answers, with its own certificate
}
