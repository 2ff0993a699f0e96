// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"archive/tar"
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
)

// fakeEngine serves the part of the Docker API that the tests need, on a socket and from memory. Commands in its
// containers do nothing and succeed.
type fakeEngine struct {
	t    *testing.T
	Host string

	mu         sync.Mutex
	ID         string // returned by /info
	Podman     bool
	Security   []string
	System     string
	LoadAnswer string
	networks   map[string]*fakeNetwork
	containers map[string]*fakeContainer
	volumes    map[string]map[string]string // labels by name
	images     map[string]bool
	lastID     int
	// leakedVolumes counts container removals that keep anonymous volumes.
	leakedVolumes int
	calls         []string // "METHOD path" without the API version
	missingPaths  []string // paths that do not exist on the host
	// fail makes a call fail if it returns a status other than 0.
	fail func(call string) (status int, message string)
}

type fakeNetwork struct {
	ID, Name string
	Labels   map[string]string
	Options  map[string]string
	Subnet   string
	Gateway  string
	Aliases  map[string][]string // by the ID of containers connected later
}

type fakeContainer struct {
	ID, Name, Image, State, Address string
	Network                         string   // empty for the network of management cluster m1
	Binds                           []string // mounted host paths
	Labels                          map[string]string
	Files                           map[string]string
	Log, RemovalError               string
	Created, Started, Finished      time.Time
	Processes                       [][]string // user, PID and optionally the command of each
}

func newFakeEngine(t *testing.T) *fakeEngine {
	t.Helper()
	e := &fakeEngine{
		t: t, ID: "engine-1", Host: "unix://" + filepath.Join(t.TempDir(), "engine.sock"),
		networks: map[string]*fakeNetwork{}, containers: map[string]*fakeContainer{}, volumes: map[string]map[string]string{},
		images: map[string]bool{testImage: true},
	}
	e.listen(strings.TrimPrefix(e.Host, "unix://"))
	return e
}

// listen serves at another address as well.
func (e *fakeEngine) listen(socket string) {
	e.t.Helper()
	listener, err := net.Listen("unix", socket)
	if err != nil {
		e.t.Fatal(err)
	}
	server := &http.Server{Handler: e}
	go func() { _ = server.Serve(listener) }()
	e.t.Cleanup(func() { _ = server.Close() })
}

// client returns a client for management cluster "m1".
func (e *fakeEngine) client(options Options) *Client {
	e.t.Helper()
	options.Host, options.ManagementID, options.Logger = e.Host, "m1", logr.Discard()
	c, err := New(e.t.Context(), options)
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = c.Close() })
	return c
}

// countCalls counts the calls that contain part.
func (e *fakeEngine) countCalls(part string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	found := 0
	for _, call := range e.calls {
		if strings.Contains(call, part) {
			found++
		}
	}
	return found
}

var versionPrefix = regexp.MustCompile(`^/v[0-9.]+`)

func (e *fakeEngine) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	where := versionPrefix.ReplaceAllString(request.URL.Path, "")
	call := request.Method + " " + where
	e.calls = append(e.calls, call)
	w.Header().Set("Api-Version", "1.44")
	w.Header().Set("Content-Type", "application/json")
	if e.fail != nil {
		if status, message := e.fail(call); status != 0 {
			respondError(w, status, message)
			return
		}
	}
	parts := strings.Split(strings.Trim(where, "/"), "/")
	switch parts[0] {
	case "_ping":
		e.respond(w, "OK")
	case "version":
		components := []any{map[string]string{"Name": "Engine"}}
		if e.Podman {
			components = []any{map[string]string{"Name": "Podman Engine"}}
		}
		e.respond(w, map[string]any{"Version": "29.0.0", "ApiVersion": "1.44", "Components": components})
	case "info":
		e.respond(w, map[string]any{"ID": e.ID, "SecurityOptions": e.Security, "OperatingSystem": e.System})
	case "networks":
		e.network(w, request, parts[1:])
	case "containers":
		e.container(w, request, parts[1:])
	case "volumes":
		e.volume(w, request, parts[1:])
	case "exec":
		e.exec(w, request, parts[len(parts)-1])
	case "images":
		if parts[1] == "load" {
			_, _ = io.WriteString(w, e.LoadAnswer)
			return
		}
		if name := strings.Join(parts[1:len(parts)-1], "/"); !e.images[name] {
			respondError(w, http.StatusNotFound, "No such image: "+name)
			return
		}
		e.respond(w, map[string]string{"Id": "sha256:1"})
	default:
		e.t.Errorf("fakeEngine does not support %s", call)
		respondError(w, http.StatusNotImplemented, call)
	}
}

func (e *fakeEngine) respond(w http.ResponseWriter, answer any) {
	if err := json.NewEncoder(w).Encode(answer); err != nil {
		e.t.Error(err)
	}
}

func respondError(w http.ResponseWriter, status int, message string) {
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"message": message})
}

func (e *fakeEngine) nextID(kind string) string {
	e.lastID++
	return fmt.Sprintf("%s%d", kind, e.lastID)
}

func (e *fakeEngine) decode(request *http.Request, into any) {
	if err := json.NewDecoder(request.Body).Decode(into); err != nil {
		e.t.Error(err)
	}
}

// filters returns the values of a list request's filter.
func (e *fakeEngine) filters(request *http.Request, name string) []string {
	var given map[string]map[string]bool
	if text := request.URL.Query().Get("filters"); text != "" {
		if err := json.Unmarshal([]byte(text), &given); err != nil {
			e.t.Error(err)
		}
	}
	var found []string
	for value := range given[name] {
		found = append(found, value)
	}
	return found
}

func matchesLabels(labels map[string]string, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(one string) bool {
		key, value, exact := strings.Cut(one, "=")
		has, found := labels[key]
		return !found || exact && has != value
	})
}

func (e *fakeEngine) network(w http.ResponseWriter, request *http.Request, parts []string) {
	describe := func(n *fakeNetwork) map[string]any {
		connected := map[string]any{}
		for id := range n.Aliases {
			connected[id] = map[string]string{"Name": id, "IPv4Address": "172.18.0.2/16"}
		}
		return map[string]any{
			"Id": n.ID, "Name": n.Name, "Labels": n.Labels, "Options": n.Options,
			"IPAM": map[string]any{"Config": []any{map[string]string{"Subnet": n.Subnet, "Gateway": n.Gateway}}}, "Containers": connected,
		}
	}
	switch {
	case len(parts) == 0:
		list := []any{}
		for _, n := range e.networks {
			names := e.filters(request, "name")
			if matchesLabels(n.Labels, e.filters(request, "label")) && (len(names) == 0 || strings.Contains(n.Name, names[0])) {
				list = append(list, describe(n))
			}
		}
		e.respond(w, list)
	case parts[0] == "create":
		var asked struct {
			Name    string
			Labels  map[string]string
			Options map[string]string
			IPAM    struct {
				Config []struct{ Subnet, Gateway string }
			}
		}
		e.decode(request, &asked)
		made := &fakeNetwork{ID: e.nextID("n"), Name: asked.Name, Labels: asked.Labels, Options: asked.Options, Subnet: "172.18.0.0/16"}
		if _, number, further := strings.Cut(asked.Name, "-probe-"); further {
			made.Subnet = "10." + number + ".0.0/16"
		}
		if len(asked.IPAM.Config) > 0 {
			made.Subnet, made.Gateway = asked.IPAM.Config[0].Subnet, asked.IPAM.Config[0].Gateway
		}
		e.networks[made.ID] = made
		w.WriteHeader(http.StatusCreated)
		e.respond(w, map[string]string{"Id": made.ID})
	case e.networks[parts[0]] == nil:
		respondError(w, http.StatusNotFound, "network "+parts[0]+" not found")
	case len(parts) == 2:
		var asked struct {
			Container      string
			EndpointConfig struct{ Aliases []string }
		}
		e.decode(request, &asked)
		if parts[1] == "connect" {
			e.networks[parts[0]].Aliases = map[string][]string{asked.Container: asked.EndpointConfig.Aliases}
		} else {
			delete(e.networks[parts[0]].Aliases, asked.Container)
		}
		e.respond(w, nil)
	case request.Method == http.MethodDelete && len(e.networks[parts[0]].Aliases) > 0:
		respondError(w, http.StatusForbidden, "error while removing network: it has active endpoints")
	case request.Method == http.MethodDelete:
		delete(e.networks, parts[0])
		w.WriteHeader(http.StatusNoContent)
	default:
		e.respond(w, describe(e.networks[parts[0]]))
	}
}

// findContainer returns the container with this ID or name.
func (e *fakeEngine) findContainer(name string) *fakeContainer {
	for _, one := range e.containers {
		if one.ID == name || one.Name == name {
			return one
		}
	}
	return nil
}

func (e *fakeEngine) container(w http.ResponseWriter, request *http.Request, parts []string) {
	switch parts[0] {
	case "json":
		list := []any{}
		for _, id := range slices.Sorted(maps.Keys(e.containers)) {
			states, networks := e.filters(request, "status"), e.filters(request, "network")
			if one := e.containers[id]; matchesLabels(one.Labels, e.filters(request, "label")) && (len(states) == 0 || slices.Contains(states, one.State)) &&
				(len(networks) == 0 || slices.Contains(networks, cmp.Or(one.Network, NetworkName("m1")))) {
				list = append(list, map[string]any{"Id": one.ID, "Names": []string{"/" + one.Name}, "Labels": one.Labels, "State": one.State, "Created": one.Created.Unix()})
			}
		}
		e.respond(w, list)
		return
	case "create":
		e.createContainer(w, request)
		return
	}
	one := e.findContainer(parts[0])
	if one == nil {
		respondError(w, http.StatusNotFound, "No such container: "+parts[0])
		return
	}
	what := ""
	if len(parts) > 1 {
		what = parts[1]
	}
	switch what {
	case "json":
		networks := map[string]any{}
		if one.State == "running" {
			networks[cmp.Or(one.Network, NetworkName("m1"))] = map[string]any{"IPAddress": one.Address, "IPPrefixLen": 16}
		}
		for _, n := range e.networks {
			if aliases, connected := n.Aliases[one.ID]; connected {
				networks[n.Name] = map[string]any{"IPAddress": "172.18.0.2", "Aliases": aliases}
			}
		}
		e.respond(w, map[string]any{
			"Id": one.ID, "Name": "/" + one.Name, "State": map[string]any{"Status": one.State, "StartedAt": one.Started, "FinishedAt": one.Finished},
			"Config": map[string]any{"Image": one.Image, "Labels": one.Labels}, "HostConfig": map[string]any{"Privileged": true},
			"NetworkSettings": map[string]any{"Networks": networks},
		})
	case "start":
		one.State = "running"
		w.WriteHeader(http.StatusNoContent)
	case "top":
		e.respond(w, map[string]any{"Titles": []string{"UID", "PID"}, "Processes": one.Processes})
	case "kill":
		w.WriteHeader(http.StatusNoContent)
	case "exec":
		w.WriteHeader(http.StatusCreated)
		e.respond(w, map[string]string{"Id": "e1"})
	case "wait": // for a removal
		if one.RemovalError == "" {
			delete(e.containers, one.ID)
		}
		e.respond(w, map[string]any{"Error": map[string]string{"Message": one.RemovalError}})
	case "archive":
		e.archive(w, request, one)
	case "logs":
		_, _ = io.WriteString(w, one.Log)
	case "":
		if one.State == "removing" {
			respondError(w, http.StatusConflict, "removal of container "+one.ID+" is already in progress")
			return
		}
		delete(e.containers, one.ID)
		if request.URL.Query().Get("v") != "1" {
			e.leakedVolumes++
		}
		w.WriteHeader(http.StatusNoContent)
	default:
		e.t.Errorf("fakeEngine does not support %s for containers", what)
	}
}

func (e *fakeEngine) createContainer(w http.ResponseWriter, request *http.Request) {
	var asked struct {
		Image      string
		Labels     map[string]string
		HostConfig struct {
			Mounts []struct{ Type, Source string }
		}
		NetworkingConfig struct {
			EndpointsConfig map[string]struct{ IPAMConfig struct{ IPv4Address string } }
		}
	}
	e.decode(request, &asked)
	made := &fakeContainer{ID: e.nextID("c"), Name: request.URL.Query().Get("name"), Image: asked.Image, State: "created", Labels: asked.Labels, Files: map[string]string{}}
	for _, one := range asked.HostConfig.Mounts {
		if one.Type == "bind" {
			made.Binds = append(made.Binds, one.Source)
		}
		if slices.Contains(e.missingPaths, one.Source) {
			respondError(w, http.StatusBadRequest, `invalid mount config for type "bind": bind source path does not exist: `+one.Source)
			return
		}
	}
	for _, one := range asked.NetworkingConfig.EndpointsConfig {
		made.Address = one.IPAMConfig.IPv4Address
	}
	e.containers[made.ID] = made
	w.WriteHeader(http.StatusCreated)
	e.respond(w, map[string]string{"Id": made.ID})
}

func (e *fakeEngine) archive(w http.ResponseWriter, request *http.Request, of *fakeContainer) {
	if request.Method == http.MethodPut {
		reader := tar.NewReader(request.Body)
		for {
			header, err := reader.Next()
			if errors.Is(err, io.EOF) {
				return
			}
			content, readErr := io.ReadAll(reader)
			if err := errors.Join(err, readErr); err != nil {
				e.t.Error(err)
				return
			}
			of.Files["/"+header.Name] = string(content)
		}
	}
	file := request.URL.Query().Get("path")
	content, found := of.Files[file]
	if !found {
		respondError(w, http.StatusNotFound, "Could not find the file "+file)
		return
	}
	stat, err := json.Marshal(map[string]any{"name": path.Base(file), "size": len(content)})
	if err != nil {
		e.t.Error(err)
	}
	w.Header().Set("X-Docker-Container-Path-Stat", base64.StdEncoding.EncodeToString(stat))
	var out bytes.Buffer
	writer := tar.NewWriter(&out)
	header := &tar.Header{Name: path.Base(file), Typeflag: tar.TypeReg, Mode: 0o644, Size: int64(len(content))}
	if err := errors.Join(writer.WriteHeader(header), write(writer, []byte(content)), writer.Close()); err != nil {
		e.t.Error(err)
	}
	_, _ = w.Write(out.Bytes())
}

func (e *fakeEngine) volume(w http.ResponseWriter, request *http.Request, parts []string) {
	switch {
	case len(parts) == 0:
		list := []any{}
		for _, name := range slices.Sorted(maps.Keys(e.volumes)) {
			if matchesLabels(e.volumes[name], e.filters(request, "label")) {
				list = append(list, map[string]any{"Name": name, "Labels": e.volumes[name]})
			}
		}
		e.respond(w, map[string]any{"Volumes": list})
	case parts[0] == "create":
		var asked struct {
			Name   string
			Labels map[string]string
		}
		e.decode(request, &asked)
		if e.volumes[asked.Name] == nil { // like the real engine, keep an existing volume
			e.volumes[asked.Name] = asked.Labels
		}
		w.WriteHeader(http.StatusCreated)
		e.respond(w, map[string]any{"Name": asked.Name})
	case e.volumes[parts[0]] == nil:
		respondError(w, http.StatusNotFound, "no such volume")
	case request.Method == http.MethodDelete:
		delete(e.volumes, parts[0])
		w.WriteHeader(http.StatusNoContent)
	default:
		e.respond(w, map[string]any{"Name": parts[0], "Labels": e.volumes[parts[0]]})
	}
}

// exec ends a command at once without output.
func (e *fakeEngine) exec(w http.ResponseWriter, request *http.Request, what string) {
	_, _ = io.Copy(io.Discard, request.Body) // unread input at the end would break the response
	if what == "json" {
		e.respond(w, map[string]any{"Running": false, "ExitCode": 0})
		return
	}
	connection, _, err := w.(http.Hijacker).Hijack()
	if err != nil {
		e.t.Error(err)
		return
	}
	_, _ = io.WriteString(connection, "HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.raw-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
	_ = connection.Close()
}
