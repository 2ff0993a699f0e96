// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

const (
	// Name is the name of the ConfigMap. It is fixed, so that the controllers need no right to others in kube-system.
	Name = "slipway-controllers-probe"
	// QuestionsKey has a JSON list of Question.
	QuestionsKey = "questions"
	// AnsweredKey is added by each process that has read the questions, even if none is about its namespaces.
	AnsweredKey = "answered"
	// SafeDefaultsKey is added with it, except by versions that do not give new machines the safe defaults.
	SafeDefaultsKey = "safe-defaults"
	// UnusedKindsKey lists the NewerKinds without objects. A process that can list all namespaces adds it to an empty list of questions.
	UnusedKindsKey = "unused-kinds"
	// MaxQuestions limits the connections that one ConfigMap causes. Further questions get no answer.
	MaxQuestions = 100
)

// NewerKinds are missing in the roles that users have written for moves with earlier versions.
var NewerKinds = []schema.GroupVersionKind{charts.ChartKind, charts.ReleaseKind, windows.PolicyKind, volumetasks.PolicyKind, volumetasks.TaskKind,
	settings.Kind}

// Provider is a built-in provider, with its name in the flag --disable.
type Provider string

// The built-in providers.
const (
	Docker Provider = "docker"
	Hosts  Provider = "hosts"
	Memory Provider = "memory"
)

// Question describes a cluster that is about to arrive.
type Question struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Provider must be on; empty for other providers.
	Provider Provider `json:"provider,omitempty"`
	// LoadBalancer is true if the container engine must have the cluster's load balancer, labelled with ManagementID. An empty
	// ManagementID is that of the controllers.
	LoadBalancer bool   `json:"loadBalancer,omitempty"`
	ManagementID string `json:"managementID,omitempty"`
	// Endpoint is the HOST:PORT that must accept a connection; may be empty.
	Endpoint string `json:"endpoint,omitempty"`
	// Substitutes are the other control planes behind an endpoint that is a name. One that accepts is enough.
	Substitutes []string `json:"substitutes,omitempty"`
	// Unmanaged is true if no other management cluster may have the cluster. For one in memory, nothing may then listen at Listener.
	Unmanaged bool   `json:"unmanaged,omitempty"`
	Listener  string `json:"listener,omitempty"`
	// Needs may be nil.
	Needs *needs.Needs `json:"needs,omitempty"`
}

// AnswerKey returns the key for the answer to the question with this index. Its value is the problem, or empty.
func AnswerKey(index int) string { return "answer-" + strconv.Itoa(index) }

// NewConfigMap returns the ConfigMap without data.
func NewConfigMap() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: Name}}
}
