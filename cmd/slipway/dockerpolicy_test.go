// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/test/eventually"
)

// dockerPolicyTest changes the administrator's lists on a real server, and creates objects as a user.
type dockerPolicyTest struct {
	*testing.T
	user client.Client
}

func (d dockerPolicyTest) setLists(data map[string]string) {
	d.Helper()
	lists := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: policy.ConfigMapName}, Data: data}
	err := d.user.Update(d.Context(), lists)
	if apierrors.IsNotFound(err) {
		err = d.user.Create(d.Context(), lists)
	}
	if err != nil {
		d.Fatal(err)
	}
}

// expect creates an object without storing it. The server learns of new lists by a watch, so the result may follow later.
func (d dockerPolicyTest) expect(what string, object client.Object, allowed bool) {
	d.Helper()
	eventually.NoProblem(d, what, func() string {
		err := d.user.Create(d.Context(), object.DeepCopyObject().(client.Object), client.DryRunAll)
		refused := err != nil && strings.Contains(err.Error(), "an administrator can add it to ConfigMap kube-system/slipway-docker-policy")
		if allowed && err == nil || !allowed && refused {
			return ""
		}
		return fmt.Sprintf("want allowed %t, got %v", allowed, err)
	})
}

func machineTemplate(spec infrav1.DockerMachineSpec) *infrav1.DockerMachineTemplate {
	return &infrav1.DockerMachineTemplate{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "one"}, Spec: infrav1.DockerMachineTemplateSpec{Template: infrav1.DockerMachineTemplateResource{Spec: spec}}}
}

// testDockerPolicy applies the cases of package policy to the ValidatingAdmissionPolicy. Both have to agree.
func testDockerPolicy(t *testing.T, admin client.Client) {
	d := dockerPolicyTest{T: t, user: admin}
	text, err := os.ReadFile("../../internal/providers/docker/policy/testdata/cases.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name                         string
		Data                         map[string]string
		Allowed, Refused             []string
		AllowedImages, RefusedImages []string
	}
	if err := yaml.UnmarshalStrict(text, &cases); err != nil {
		t.Fatal(err)
	}
	for _, test := range cases {
		d.setLists(test.Data)
		for _, mount := range slices.Concat(test.Refused, test.Allowed) {
			path, readOnly := strings.CutPrefix(mount, "ro:")
			d.expect(test.Name+": "+mount, machineTemplate(infrav1.DockerMachineSpec{ExtraMounts: []infrav1.Mount{{HostPath: path, ContainerPath: "/mnt", Readonly: readOnly}}}), slices.Contains(test.Allowed, mount))
		}
		for _, image := range slices.Concat(test.RefusedImages, test.AllowedImages) {
			d.expect(test.Name+": "+image, machineTemplate(infrav1.DockerMachineSpec{CustomImage: image}), slices.Contains(test.AllowedImages, image))
		}
	}
	d.setLists(nil)
}

// testDockerPolicyMistakes writes lists that the controllers could not use.
func testDockerPolicyMistakes(t *testing.T, admin client.Client) {
	for want, data := range map[string]map[string]string{
		"unknown key":    {"hostpaths": "/srv"},
		"absolute paths": {"readOnlyHostPaths": "/srv/../etc"},
		"overlaps":       {"hostPaths": "/srv/cache\n/srv"},
		"symbolic link":  {"hostPaths": "/srv", "readOnlyHostPaths": "/srv"},
	} {
		lists := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: policy.ConfigMapName}, Data: data}
		// The server loads each policy in the background.
		var err error
		eventually.True(t, "the lists are refused for: "+want, func() bool {
			err = admin.Create(t.Context(), lists.DeepCopy(), client.DryRunAll)
			return client.IgnoreAlreadyExists(err) != nil
		})
		if !strings.Contains(err.Error(), want) {
			t.Errorf("lists %v: got %v, want %q", data, err, want)
		}
	}
}

// testDockerPolicyKinds covers each kind that leads to a container, and objects from before the restriction.
func testDockerPolicyKinds(t *testing.T, admin, controllers client.Client) {
	d := dockerPolicyTest{T: t, user: admin}
	object := func(kind, spec string) *unstructured.Unstructured {
		made := &unstructured.Unstructured{}
		manifest := fmt.Sprintf("{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: %s, metadata: {name: one, namespace: default}, spec: %s}", kind, spec)
		if err := yaml.Unmarshal([]byte(manifest), &made.Object); err != nil {
			t.Fatal(err)
		}
		return made
	}
	for _, early := range []client.Object{
		object("DockerMachine", `{customImage: "early/node:v1", extraMounts: [{hostPath: /early, containerPath: /mnt}]}`),
		object("DockerCluster", `{loadBalancer: {imageRepository: early}}`),
	} {
		d.expect("without lists", early, true) // the server may still have those of the last test
		if err := admin.Create(t.Context(), early); err != nil {
			t.Fatal(err)
		}
	}
	d.setLists(map[string]string{"hostPaths": "/srv/cache", "images": "kindest/node\nkindest/haproxy:v1"})
	template := func(spec string) string { return "{template: {spec: " + spec + "}}" }
	docker := func(spec string) string { return "{backend: {docker: " + spec + "}}" }
	for _, spec := range []struct {
		machine string
		allowed bool
	}{
		{`{extraMounts: [{hostPath: /srv/cache, containerPath: /a}, {hostPath: /etc, containerPath: /b, readOnly: true}]}`, false},
		{`{customImage: "evil/node:v1"}`, false},
		{`{customImage: "kindest/node:v1", extraMounts: [{hostPath: /srv/cache, containerPath: /a}]}`, true},
		{`{}`, true},
	} {
		d.expect("DockerMachine "+spec.machine, renamed(object("DockerMachine", spec.machine)), spec.allowed)
		d.expect("DockerMachineTemplate "+spec.machine, object("DockerMachineTemplate", template(spec.machine)), spec.allowed)
		d.expect("DevMachine "+spec.machine, object("DevMachine", docker(spec.machine)), spec.allowed)
		d.expect("DevMachineTemplate "+spec.machine, object("DevMachineTemplate", template(docker(spec.machine))), spec.allowed)
		for kind, pool := range map[string]string{"DockerMachinePool": "{template: " + spec.machine + "}", "DevMachinePool": docker(spec.machine)} {
			d.expect(kind+" "+spec.machine, object(kind, pool), spec.allowed)
			d.expect(kind+"Template "+spec.machine, object(kind+"Template", template(pool)), spec.allowed)
		}
	}
	for balancer, allowed := range map[string]bool{
		`{loadBalancer: {imageRepository: evil}}`: false, `{loadBalancer: {imageRepository: kindest/, imageTag: v2}}`: false, `{loadBalancer: {imageRepository: kindest/, imageTag: v1}}`: true,
		`{loadBalancer: {imageTag: v3}}`: true, `{}`: true,
	} {
		d.expect("DockerCluster "+balancer, renamed(object("DockerCluster", balancer)), allowed)
		d.expect("DockerClusterTemplate "+balancer, object("DockerClusterTemplate", template(balancer)), allowed)
		d.expect("DevCluster "+balancer, object("DevCluster", docker(balancer)), allowed)
		d.expect("DevClusterTemplate "+balancer, object("DevClusterTemplate", template(docker(balancer))), allowed)
	}
	d.expect("DevMachine in memory", object("DevMachine", `{backend: {inMemory: {}}}`), true)

	// Objects from before can be changed, but not extended.
	patch := func(kind, merge string) error {
		return admin.Patch(t.Context(), object(kind, "{}"), client.RawPatch(types.MergePatchType, []byte(merge)))
	}
	for kind, merge := range map[string]string{"DockerMachine": `{"spec":{"bootstrapTimeout":"6m"}}`, "DockerCluster": `{"metadata":{"labels":{"a":"b"}}}`} {
		if err := patch(kind, merge); err != nil {
			t.Errorf("change a %s from before: %v", kind, err)
		}
	}
	if err := patch("DockerMachine", `{"spec":{"extraMounts":[{"hostPath":"/etc","containerPath":"/mnt"}]}}`); err == nil || !strings.Contains(err.Error(), "machines may not mount the host path /etc for writing, only: /srv/cache;") {
		t.Errorf("add a mount to a DockerMachine from before: %v", err)
	}
	// The controllers copy templates from before; the provider then reports the problem in a condition.
	copied := object("DockerMachine", `{customImage: "early/node:v1"}`)
	copied.SetNamespace("team")
	if err := controllers.Create(t.Context(), copied, client.DryRunAll); err != nil {
		t.Errorf("the controllers create a machine from before: %v", err)
	}
	d.setLists(nil)
}

func renamed(object *unstructured.Unstructured) *unstructured.Unstructured {
	object.SetName("two")
	return object
}
