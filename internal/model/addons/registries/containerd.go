// SPDX-License-Identifier: Apache-2.0

package registries

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

const (
	// Folder on a node is apart from certs.d, so that the user's files there stay. Its link "current" leads to the result of Files.
	Folder = "/etc/containerd/slipway-registries"
	// DropIn is the one of these files that containerd reads only when it starts.
	DropIn = "_containerd.toml"

	dockerHub, dockerHubServer = "docker.io", "registry-1.docker.io"
)

// The transfer service takes neither credentials from the configuration nor a list of folders.
const dropInHead = `version = 3
[plugins."io.containerd.cri.v1.images"]
use_local_image_pull = true
[plugins."io.containerd.cri.v1.images".registry]
config_path = "` + Folder + `/current:/etc/containerd/certs.d:/etc/docker/certs.d"
`

// Files returns containerd's configuration by relative paths.
func (f File) Files() map[string]string {
	all, dropIn := map[string]string{}, dropInHead
	hosts := f.hosts()
	if slices.Contains(hosts, dockerHubServer) && !slices.Contains(hosts, dockerHub) {
		hosts = append(hosts, dockerHub)
	}
	done := map[string]bool{}
	for _, host := range hosts {
		all[folderOf(host)+"/hosts.toml"] = f.hostsFile(host)
		own := f.Configs[host].TLS
		for name, content := range map[string]string{"ca.pem": own.CA, "cert.pem": own.Cert, "key.pem": own.Key} {
			if content != "" {
				all[folderOf(host)+"/"+name] = content
			}
		}
		// A header in hosts.toml would not answer a registry that sends clients to a token server.
		server := serverOf(host)
		if a := f.Configs[f.configKey(server)].Auth; a.Username+a.Auth+a.IdentityToken != "" && !done[server] {
			done[server] = true
			dropIn += fmt.Sprintf("[plugins.\"io.containerd.cri.v1.images\".registry.configs.%s.auth]\n", quote(server)) +
				fmt.Sprintf("username = %s\npassword = %s\nauth = %s\nidentitytoken = %s\n",
					quote(a.Username), quote(a.Password), quote(a.Auth), quote(a.IdentityToken))
		}
	}
	all[DropIn] = dropIn
	return all
}

func folderOf(host string) string { return strings.Replace(host, wildcard, "_default", 1) }

func serverOf(host string) string {
	if host == dockerHub {
		return dockerHubServer
	}
	return host
}

// configKey returns the key of Configs that applies to a server.
func (f File) configKey(server string) string {
	if _, found := f.Configs[server]; found {
		return server
	}
	if _, found := f.Configs[dockerHub]; found && server == dockerHubServer {
		return dockerHub
	}
	return wildcard
}

// hostsFile relies on containerd asking the tables in order, and last the server at the top, which is by default the registry itself.
func (f File) hostsFile(host string) string {
	mirror, found := f.Mirrors[host]
	if !found {
		mirror = f.Mirrors[wildcard]
	}
	var endpoints []*url.URL
	for _, text := range mirror.Endpoints {
		// With a repeated table containerd would ignore the whole file.
		if next := parseEndpoint(text); !slices.ContainsFunc(endpoints, func(other *url.URL) bool { return other.String() == next.String() }) {
			endpoints = append(endpoints, next)
		}
	}
	text := f.serverSettings(&url.URL{Host: serverOf(host)})
	if last := len(endpoints) - 1; f.NoFallback && last >= 0 {
		text, endpoints = "server = "+quote(endpoints[last].String())+"\n"+f.serverSettings(endpoints[last]), endpoints[:last]
	}
	for _, endpoint := range endpoints {
		text += "[host." + quote(endpoint.String()) + "]\n" + f.serverSettings(endpoint)
	}
	return text
}

func (f File) serverSettings(server *url.URL) string {
	key := f.configKey(server.Host)
	config, text := f.Configs[key], "capabilities = [\"pull\", \"resolve\"]\n"
	file := func(name string) string { return quote("../" + folderOf(key) + "/" + name) }
	if server.Path != "" {
		text += "override_path = true\n"
	}
	if config.TLS.CA != "" {
		text += "ca = " + file("ca.pem") + "\n"
	}
	if config.TLS.Cert != "" {
		text += "client = [[" + file("cert.pem") + ", " + file("key.pem") + "]]\n"
	}
	if config.TLS.SkipVerify {
		text += "skip_verify = true\n"
	}
	if config.Auth.Token != "" {
		text += "header = {Authorization = " + quote("Bearer "+config.Auth.Token) + "}\n"
	}
	return text
}

// quote returns a string of TOML, which has the escapes of JSON and forbids one more character.
func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string
	return strings.ReplaceAll(string(quoted), "\x7f", `\u007f`)
}
