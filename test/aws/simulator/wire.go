// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// object is a resource or a response. Fields that begin with _ are not sent.
type object map[string]any

func (o object) list(name string) []object {
	items, _ := o[name].([]object)
	return items
}

// removeFrom deletes the items of a list in which a field has a value.
func (o object) removeFrom(name, field string, value any) {
	o[name] = slices.DeleteFunc(slices.Clone(o.list(name)), func(item object) bool { return item[field] == value })
}

func (o object) addTo(name string, items ...object) { o[name] = append(o.list(name), items...) }

type apiError struct{ code, message string }

func (e *apiError) Error() string { return e.code + ": " + e.message }

// writeXML writes a response. The APIs of load balancers have another envelope than EC2.
func writeXML(w http.ResponseWriter, action string, balancer bool, fields object, err *apiError) {
	w.Header().Set("Content-Type", "text/xml")
	switch {
	case err != nil && balancer:
		w.WriteHeader(http.StatusBadRequest)
		encode(w, "", object{"ErrorResponse": object{"Error": object{"Type": "Sender", "Code": err.code, "Message": err.message}}})
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
		encode(w, "", object{"Response": object{"Errors": object{"Error": object{"Code": err.code, "Message": err.message}}}})
	case balancer:
		encode(w, "member", object{action + "Response": object{action + "Result": fields}})
	default:
		encode(w, "item", object{action + "Response": fields})
	}
}

// encode uses the element itemName for the items of lists.
func encode(w io.Writer, itemName string, value any) {
	element := func(name string, content any) {
		fmt.Fprintf(w, "<%s>", name)
		encode(w, itemName, content)
		fmt.Fprintf(w, "</%s>", name)
	}
	switch value := value.(type) {
	case object:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if value[name] != nil && !strings.HasPrefix(name, "_") {
				element(name, value[name])
			}
		}
	case []object:
		for _, item := range value {
			element(itemName, item)
		}
	case []string:
		for _, item := range value {
			element(itemName, item)
		}
	default:
		_ = xml.EscapeText(w, fmt.Append(nil, value)) // the client reports a broken answer
	}
}

// request has the parameters of a form as a tree: their names are paths with dots.
type request map[string]any

func parseRequest(form url.Values) request {
	root := request{}
	for name, values := range form {
		parent, path := root, strings.Split(name, ".")
		for _, part := range path[:len(path)-1] {
			if parent.inner(part) == nil {
				parent[part] = request{}
			}
			parent = parent.inner(part)
		}
		parent[path[len(path)-1]] = values[0]
	}
	return root
}

func (r request) text(name string) string {
	text, _ := r[name].(string)
	return text
}

func (r request) inner(name string) request {
	inner, _ := r[name].(request)
	return inner
}

// items returns the items of a list, which are numbered from 1.
func items[T any](r request, name string) (all []T) {
	list := r.inner(name)
	if members := list.inner("member"); members != nil {
		list = members
	}
	for number := 1; ; number++ {
		item, found := list[strconv.Itoa(number)].(T)
		if !found {
			return all
		}
		all = append(all, item)
	}
}

func (r request) objects(name string) []request { return items[request](r, name) }

func (r request) texts(name string) []string { return items[string](r, name) }
