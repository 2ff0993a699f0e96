// SPDX-License-Identifier: Apache-2.0

// Package redaction removes the user's secrets from objects and logs.
//
// Any text of a user can be a secret, so objects keep only the fields that are known to be harmless. Messages and logs can quote the
// hidden values, so a Redactor first learns these, and then removes them everywhere.
package redaction

import (
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
)

var (
	// freeFields have any content below them, where the names of fields mean nothing.
	freeFields = sets.New("value", "values", "default", "example", "enum", "settings", "data", "stringData", "binaryData", "env", "config")
	// harmlessFields are names, addresses, members of enums, and messages.
	harmlessFields = sets.New(strings.Fields(`apiVersion apiGroup kind name generateName namespace uid resourceVersion finalizers
		clusterName class names cluster machine hostMachine machineUID providerID providerIDList failureDomain failureDomains version
		secretName dataSecretName keySecret credentialsSecret serviceDomain host address certSANs controlPlaneEndpoint apiServerEndpoint interface
		image customImage imageRepository imageTag imagePullPolicy preLoadImages criSocket ignorePreflightErrors skipPhases
		path hostPath mountPath containerPath pathType permissions owner encoding format contentFormat folder
		type status reason message phase state severity conditionType polarity effect operator propagation strategy order op variable required
		chartName releaseName dependsOn reconcileStrategy action claim toMachine match consistency
		clusterResourceSetName encryptionAlgorithm failureReason failureMessage`)...)
	// scheduleFields are the parts of a MaintenancePolicy that have no commands.
	scheduleFields = sets.New("clusterSelector", "timeZone", "windows", "freezes", "patchVersions")
	// harmlessText matches versions, booleans and the empty text.
	harmlessText = regexp.MustCompile(`^(v\d+\.\d+\.\d+|true|false|)$`)
	// measure matches times, durations, sizes, IPv4 addresses and their ranges.
	measure = regexp.MustCompile(`^(\d{4}-\d\d-\d\dT[\d:.]+Z|(\d{1,4}(h|m|s|ms|%|[KMGT]i))+|\d{1,3}|(\d{1,3}\.){3}\d{1,3}([/:]\d{1,5})?)$`)
	ownKind = regexp.MustCompile(`^(((Kubeadm|Docker|Dev)[A-Z]\w+\.\w+|ClusterResourceSet\w*\.addons|\w+)\.cluster\.x-k8s\.io|.*\.slipway\.dev)$`)
	ownKey  = regexp.MustCompile(`(^|\.)(clusters?\.x-k8s\.io|slipway\.dev)/`)
	ownWord = regexp.MustCompile(`^[\w.,:/=-]{0,120}$`)
	// records are the annotations with the state of an operation. Others in JSON can be copies of a spec.
	records = regexp.MustCompile(`slipway\.dev/(in-place-update|etcd-restore|etcd-care|snapshots|authority-rotation|addons-report|local-volumes|origin|` +
		`host-care|reboot|rebooted|repair-attempt|part-repair|helm-release|resolved-chart|volumes)$`)
)

// isShown decides on a text. Paths have no elements for the items of lists.
func isShown(own bool, path []string, text string) bool {
	field, parent := path[len(path)-1], path[max(0, len(path)-2)]
	switch {
	case harmlessText.MatchString(text):
		return true
	case freeFields.HasAny(path[:len(path)-1]...):
		return false
	case parent == "labels" || parent == "matchLabels":
		return true
	case parent == "annotations":
		return ownKey.MatchString(field) && ownWord.MatchString(text) || records.MatchString(field)
	case measure.MatchString(text):
		return true
	case freeFields.Has(field):
		return false
	case field == "key":
		return parent == "secret" || parent == "taints" || parent == "matchExpressions"
	}
	return own && path[0] == "status" || harmlessFields.Has(field)
}

// mapTexts returns a copy of an object without its managed fields, in which change has replaced each text.
func mapTexts(object *unstructured.Unstructured, change func(path []string, text string, shown bool) string) map[string]any {
	own := ownKind.MatchString(object.GroupVersionKind().GroupKind().String())
	isSchedule := object.GroupVersionKind().GroupKind() == windows.PolicyKind.GroupKind()
	var walk func(path []string, value any) any
	walk = func(path []string, value any) any {
		switch value := value.(type) {
		case map[string]any:
			for name, inner := range value {
				value[name] = walk(append(path, name), inner)
			}
		case []any:
			for at, inner := range value {
				value[at] = walk(path, inner)
			}
		case string:
			return change(path, value, isShown(own, path, value) || isSchedule && path[0] == "spec" && scheduleFields.HasAny(path...))
		}
		return value
	}
	copied := object.DeepCopy()
	copied.SetManagedFields(nil)
	walk(nil, copied.Object)
	return copied.Object
}

// LearnObject remembers the hidden texts of an object, and its names.
func (l *Learner) LearnObject(object *unstructured.Unstructured) {
	mapTexts(object, func(path []string, text string, shown bool) string {
		l.keep(path...)
		switch field := path[len(path)-1]; {
		case !shown && field != "description":
			l.Learn(text)
		case shown && path[0] != "status" && !records.MatchString(field), shown && (field == "type" || field == "reason"):
			l.keep(text)
		}
		return text
	})
}

// Object returns the content of an object without its secrets.
func (r *Redactor) Object(object *unstructured.Unstructured) map[string]any {
	return mapTexts(object, func(_ []string, text string, shown bool) string {
		if !shown {
			return plan.Redacted
		}
		return r.Text(text)
	})
}
