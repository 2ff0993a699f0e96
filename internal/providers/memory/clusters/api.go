// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// maxBodySize limits request bodies to the size that real servers accept.
const maxBodySize = 3 << 20

func failureStatus(code int32, reason metav1.StatusReason, message string) metav1.Status {
	return metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: code, Reason: reason, Message: message,
	}
}

// respondError responds with a Status, as API servers do.
func respondError(w http.ResponseWriter, err error) {
	var known apierrors.APIStatus
	answer := failureStatus(http.StatusInternalServerError, metav1.StatusReasonInternalError, err.Error())
	if errors.As(err, &known) {
		answer = known.Status()
		answer.TypeMeta = metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}
	}
	respondJSON(w, int(answer.Code), answer)
}

func respondJSON(w http.ResponseWriter, code int, value any) {
	raw, err := json.Marshal(value)
	if err != nil {
		code, raw = http.StatusInternalServerError, []byte(`{"kind":"Status","apiVersion":"v1","status":"Failure"}`)
	}
	respondRaw(w, code, raw)
}

func respondRaw(w http.ResponseWriter, code int, raw []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(raw)))
	w.WriteHeader(code)
	_, _ = w.Write(raw)
}

// serve handles a request to a cluster's API.
func (c *cluster) serve(w http.ResponseWriter, r *http.Request) {
	path := strings.Trim(r.URL.Path, "/")
	switch path {
	case "livez":
		respondText(w, http.StatusOK, "ok")
		return
	case "readyz", "healthz":
		if err := c.checkReady(); err != nil {
			respondText(w, http.StatusInternalServerError, err.Error())
			return
		}
		respondText(w, http.StatusOK, "ok")
		return
	case "version":
		respondJSON(w, http.StatusOK, c.versionInfo())
		return
	}
	if err := authorize(r); err != nil {
		respondError(w, err)
		return
	}
	if err := c.checkReady(); err != nil {
		respondError(w, apierrors.NewInternalError(err))
		return
	}
	parts := strings.Split(path, "/")
	switch {
	case path == "": // Cluster API's managers probe their connections with it
		respondJSON(w, http.StatusOK, metav1.RootPaths{Paths: []string{"/api", "/apis", "/healthz", "/livez", "/readyz", "/version"}})
	case path == "api":
		respondJSON(w, http.StatusOK, metav1.APIVersions{TypeMeta: metav1.TypeMeta{Kind: "APIVersions"}, Versions: []string{"v1"}})
	case path == "apis":
		respondJSON(w, http.StatusOK, c.objects.groupList())
	case parts[0] == "openapi":
		c.serveOpenAPI(w, parts[1:])
	case parts[0] == "api" && len(parts) > 1:
		c.serveGroup(w, r, schema.GroupVersion{Version: parts[1]}, parts[2:])
	case parts[0] == "apis" && len(parts) == 2:
		for _, group := range c.objects.groupList().Groups {
			if group.Name == parts[1] {
				group.TypeMeta = metav1.TypeMeta{Kind: "APIGroup", APIVersion: "v1"}
				respondJSON(w, http.StatusOK, group)
				return
			}
		}
		respondError(w, pathNotFound())
	case parts[0] == "apis" && len(parts) > 2:
		c.serveGroup(w, r, schema.GroupVersion{Group: parts[1], Version: parts[2]}, parts[3:])
	default:
		respondError(w, pathNotFound())
	}
}

func respondText(w http.ResponseWriter, code int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(code)
	_, _ = io.WriteString(w, text)
}

func pathNotFound() error {
	return &apierrors.StatusError{ErrStatus: failureStatus(http.StatusNotFound, metav1.StatusReasonNotFound, "the server could not find the requested resource")}
}

func (c *cluster) versionInfo() version.Info {
	git := c.kubernetesVersion()
	parts := append(strings.Split(strings.TrimPrefix(git, "v"), "."), "", "")
	return version.Info{Major: parts[0], Minor: parts[1], GitVersion: git, GoVersion: "go", Compiler: "gc", Platform: "linux/amd64"}
}

// serveGroup handles requests for a group version or one of its resources.
func (c *cluster) serveGroup(w http.ResponseWriter, r *http.Request, version schema.GroupVersion, rest []string) {
	if len(rest) == 0 {
		if list := c.objects.resourceList(version); list != nil {
			respondJSON(w, http.StatusOK, list)
			return
		}
		respondError(w, pathNotFound())
		return
	}
	namespace := ""
	if rest[0] == "namespaces" && len(rest) > 2 && rest[2] != "status" && rest[2] != "finalize" {
		namespace, rest = rest[1], rest[2:]
	}
	k := c.objects.find(version, rest[0])
	if k == nil {
		respondError(w, pathNotFound())
		return
	}
	query := r.URL.Query()
	req := request{
		kind: k, key: types.NamespacedName{Namespace: namespace}, manager: fieldManagerOf(r),
		dryRun: query.Get("dryRun") != "", force: query.Get("force") == "true", now: time.Now(),
	}
	switch len(rest) {
	case 1:
		c.serveCollection(w, r, req)
	case 2, 3:
		req.key.Name = rest[1]
		if len(rest) == 3 {
			req.subresource = rest[2]
		}
		c.serveObject(w, r, req)
	default:
		respondError(w, pathNotFound())
	}
}

// fieldManagerOf returns the field manager of a request, by default the first part of the user agent.
func fieldManagerOf(r *http.Request) string {
	if manager := r.URL.Query().Get("fieldManager"); manager != "" || r.Header.Get("Content-Type") == string(types.ApplyYAMLPatchType) {
		return manager
	}
	agent, _, _ := strings.Cut(r.UserAgent(), "/")
	return agent
}

func (c *cluster) serveCollection(w http.ResponseWriter, r *http.Request, req request) {
	selection, err := parseSelector(r, req.key.Namespace)
	if err != nil {
		respondError(w, apierrors.NewBadRequest(err.Error()))
		return
	}
	switch r.Method {
	case http.MethodGet:
		if watching := r.URL.Query().Get("watch"); watching == "true" || watching == "1" {
			c.serveWatch(w, r, req.kind, selection)
			return
		}
		states, version := c.objects.list(req.kind, selection.namespace)
		raw, err := negotiate(r.Header.Get("Accept")).list(req.kind, version, filterStates(states, selection))
		if err != nil {
			respondError(w, err)
			return
		}
		respondRaw(w, http.StatusOK, raw)
	case http.MethodPost:
		object, err := readObject(r, req.kind)
		if err != nil {
			respondError(w, err)
			return
		}
		req.key.Name = object.GetName()
		if req.key.Name == "" && object.GetGenerateName() != "" {
			req.key.Name = object.GetGenerateName() + rand.String(5)
		}
		if err := setRequestName(object, req); err != nil {
			respondError(w, err)
			return
		}
		created, err := c.objects.create(req, object)
		c.respondObject(w, r, req, http.StatusCreated, created, err)
	case http.MethodDelete:
		options, err := deleteOptions(r)
		if err != nil {
			respondError(w, err)
			return
		}
		req.dryRun = req.dryRun || len(options.DryRun) > 0
		states, version := c.objects.list(req.kind, selection.namespace)
		for _, state := range filterStates(states, selection) {
			object, err := decoded(state.raw)
			if err != nil {
				respondError(w, err)
				return
			}
			req.key = client.ObjectKeyFromObject(object)
			if _, err := c.objects.delete(req, options); err != nil && !apierrors.IsNotFound(err) {
				respondError(w, err)
				return
			}
		}
		raw, _ := fullObject.list(req.kind, version, nil)
		respondRaw(w, http.StatusOK, raw)
	default:
		respondError(w, apierrors.NewMethodNotSupported(req.kind.groupResource(), r.Method))
	}
}

// setRequestName sets the name and namespace of the request's path, or returns an error if the object
// has others.
func setRequestName(object *unstructured.Unstructured, req request) error {
	if req.key.Name == "" {
		return apierrors.NewBadRequest("name or generateName is required")
	}
	if existing := object.GetNamespace(); existing != "" && existing != req.key.Namespace && req.kind.namespaced {
		return apierrors.NewBadRequest("the namespace of the provided object does not match the namespace sent on the request")
	}
	if existing := object.GetName(); existing != "" && existing != req.key.Name {
		return apierrors.NewBadRequest(fmt.Sprintf("the name of the object (%s) does not match the name on the URL (%s)", existing, req.key.Name))
	}
	object.SetName(req.key.Name)
	object.SetNamespace(req.key.Namespace)
	return nil
}

func filterStates(states []*objectState, selection objectSelector) []*objectState {
	if selection.isEmpty() {
		return states
	}
	var some []*objectState
	for _, state := range states {
		if selection.matches(state) {
			some = append(some, state)
		}
	}
	return some
}

func parseSelector(r *http.Request, namespace string) (objectSelector, error) {
	query := r.URL.Query()
	selection := objectSelector{namespace: namespace}
	var err error
	if selection.labels, err = labels.Parse(query.Get("labelSelector")); err != nil {
		return selection, err
	}
	selection.fields, err = fields.ParseSelector(query.Get("fieldSelector"))
	return selection, err
}

func (c *cluster) serveWatch(w http.ResponseWriter, r *http.Request, k *kind, selection objectSelector) {
	query := r.URL.Query()
	watching := &watch{objects: c.objects, kind: k, objectSelector: selection, form: negotiate(r.Header.Get("Accept"))}
	from, err := strconv.ParseUint(query.Get("resourceVersion"), 10, 64)
	ctx := r.Context()
	if seconds, _ := strconv.Atoi(query.Get("timeoutSeconds")); seconds > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
		defer cancel()
		ctx = limited
	}
	flush := http.NewResponseController(w).Flush
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
	initial := query.Get("sendInitialEvents") == "true"
	if initial || err != nil || from == 0 {
		if watching.sendInitial(w) != nil {
			return
		}
		if initial && watching.sendBookmark(w) != nil {
			return
		}
	} else {
		watching.resume(from)
	}
	_ = flush()
	watching.run(ctx, w, func() { _ = flush() })
}

func (c *cluster) serveObject(w http.ResponseWriter, r *http.Request, req request) {
	switch req.subresource {
	case "", "status":
	case "portforward":
		c.forward(w, r, req.key)
		return
	case "eviction":
		c.serveEviction(w, r, req)
		return
	default:
		respondError(w, pathNotFound())
		return
	}
	switch r.Method {
	case http.MethodGet:
		existing := c.objects.get(req.kind, req.key)
		if existing == nil {
			respondError(w, notFound(req))
			return
		}
		c.respondObject(w, r, req, http.StatusOK, existing, nil)
	case http.MethodPut:
		object, err := readObject(r, req.kind)
		if err == nil {
			err = setRequestName(object, req)
		}
		if err != nil {
			respondError(w, err)
			return
		}
		state, err := c.objects.update(req, object)
		c.respondObject(w, r, req, http.StatusOK, state, err)
	case http.MethodPatch:
		raw, err := io.ReadAll(io.LimitReader(r.Body, maxBodySize))
		if err != nil {
			respondError(w, err)
			return
		}
		patchType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
		existed := c.objects.get(req.kind, req.key) != nil
		state, err := c.objects.patch(req, types.PatchType(patchType), raw)
		code := http.StatusOK
		if !existed {
			code = http.StatusCreated
		}
		c.respondObject(w, r, req, code, state, err)
	case http.MethodDelete:
		options, err := deleteOptions(r)
		if err != nil {
			respondError(w, err)
			return
		}
		req.dryRun = req.dryRun || len(options.DryRun) > 0
		state, err := c.objects.delete(req, options)
		c.respondObject(w, r, req, http.StatusOK, state, err)
	default:
		respondError(w, apierrors.NewMethodNotSupported(req.kind.groupResource(), r.Method))
	}
}

// respondObject responds with the state of an object after a request, and runs the cluster's own
// controllers after a write.
func (c *cluster) respondObject(w http.ResponseWriter, r *http.Request, req request, code int, state *objectState, err error) {
	if err != nil {
		respondError(w, err)
		return
	}
	if r.Method != http.MethodGet && !req.dryRun {
		c.afterWrite(req)
	}
	if state == nil {
		respondJSON(w, http.StatusOK, metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusSuccess})
		return
	}
	raw, err := negotiate(r.Header.Get("Accept")).object(req.kind, state.raw)
	if err != nil {
		respondError(w, err)
		return
	}
	respondRaw(w, code, raw)
}

func (c *cluster) serveEviction(w http.ResponseWriter, r *http.Request, req request) {
	eviction := &policyv1.Eviction{}
	if err := decodeInto(r, eviction); err != nil {
		respondError(w, err)
		return
	}
	req.dryRun = req.dryRun || (eviction.DeleteOptions != nil && len(eviction.DeleteOptions.DryRun) > 0)
	req.subresource = ""
	if err := c.objects.evict(req, eviction); err != nil {
		respondError(w, err)
		return
	}
	respondJSON(w, http.StatusCreated, metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusSuccess})
}

// deleteOptions reads the options in the body, where clients also request a dry run.
func deleteOptions(r *http.Request) (*client.DeleteOptions, error) {
	options := &metav1.DeleteOptions{}
	if err := decodeInto(r, options); err != nil && !errors.Is(err, errEmptyBody) {
		return nil, err
	}
	given := &client.DeleteOptions{DryRun: options.DryRun, PropagationPolicy: options.PropagationPolicy}
	if options.Preconditions != nil {
		given.Preconditions = options.Preconditions
	}
	return given, nil
}

// decodeInto reads a JSON, YAML or protobuf body.
func decodeInto(r *http.Request, into runtime.Object) error {
	raw, err := io.ReadAll(io.LimitReader(r.Body, maxBodySize))
	if err != nil {
		return err
	}
	if len(raw) == 0 {
		return errEmptyBody
	}
	if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(raw, nil, into); err != nil {
		return apierrors.NewBadRequest(err.Error())
	}
	return nil
}

// readObject reads the object in a request. Clients for Go types send protobuf.
func readObject(r *http.Request, k *kind) (*unstructured.Unstructured, error) {
	raw, err := io.ReadAll(io.LimitReader(r.Body, maxBodySize))
	if err != nil {
		return nil, err
	}
	if !strings.Contains(r.Header.Get("Content-Type"), "protobuf") {
		object, err := fromYAML(raw)
		if err != nil {
			return nil, apierrors.NewBadRequest(err.Error())
		}
		object.SetGroupVersionKind(k.GroupVersionKind)
		return object, nil
	}
	typed, _, err := scheme.Codecs.UniversalDeserializer().Decode(raw, nil, nil)
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	text, err := json.Marshal(typed)
	if err != nil {
		return nil, err
	}
	object, err := decoded(text)
	if err != nil {
		return nil, err
	}
	object.SetGroupVersionKind(k.GroupVersionKind)
	unstructured.RemoveNestedField(object.Object, "metadata", "creationTimestamp")
	return object, nil
}

// fromYAML also reads JSON.
func fromYAML(raw []byte) (*unstructured.Unstructured, error) {
	text, err := yaml.YAMLToJSON(raw)
	if err != nil {
		return nil, fmt.Errorf("the body is neither JSON nor YAML: %w", err)
	}
	if string(text) == "null" {
		return nil, errEmptyBody
	}
	return decoded(text)
}
