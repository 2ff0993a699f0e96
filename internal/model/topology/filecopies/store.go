// SPDX-License-Identifier: Apache-2.0

package filecopies

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// storeSecretType is the type of the Secret with the copies of the files that a Cluster takes from Secrets.
const storeSecretType corev1.SecretType = "slipway.dev/file-store"

const (
	saltKey = "salt"
	// maxStoreBytes stays below the limit of the API server for a Secret.
	maxStoreBytes = 1000 << 10
)

var secretKind = corev1.SchemeGroupVersion.WithKind("Secret")

// StoreName names the Secret with all copies of a Cluster. Controllers may not list Secrets, so they could not find several.
func StoreName(cluster string) string { return cluster + "-file-copies" }

// Observed has the Secrets of a Cluster.
type Observed struct {
	// Sources lacks the Secrets that do not exist.
	Sources map[string]Source
	// Store is nil if no Secret has its name.
	Store *corev1.Secret
	// FreshSalt is random, for a store without one.
	FreshSalt []byte
}

// Copies are the files of a Cluster from Secrets. The zero value is for a Cluster without any.
type Copies struct {
	// Entries are the keys of the store by their sources; empty with a Problem of a source.
	Entries map[builtin.SecretKey]string
	Problem Problem

	cluster *clusterv1.Cluster
	store   *corev1.Secret
	// current has the salt and the contents of the Entries, and needed also the earlier contents that templates refer to.
	current, needed map[string][]byte
}

// Resolve names each content by a keyed digest. So a content that returns has its earlier name, and the name shows a viewer nothing.
// users are the control plane and the templates of the Cluster.
func Resolve(cluster *clusterv1.Cluster, class *clusterv1.ClusterClass, observed Observed, users []*unstructured.Unstructured) Copies {
	keys := builtin.SecretKeys(cluster, class)
	c := Copies{cluster: cluster, Problem: checkSources(cluster, keys, observed.Sources), Entries: map[builtin.SecretKey]string{}}
	name, salt := StoreName(cluster.Name), observed.FreshSalt
	if store := observed.Store; store != nil && store.Type == storeSecretType {
		c.store = store
	} else if store != nil && len(keys) > 0 {
		c.Problem = Problem{Secret: name, Text: "Secret " + name + " has the name that Slipway needs for its copies of files: give yours another name"}
	}
	if c.Problem != (Problem{}) {
		return c
	}
	if stored := c.stored()[saltKey]; len(stored) > 0 {
		salt = stored
	}
	c.current = map[string][]byte{saltKey: salt}
	for _, key := range keys {
		content := observed.Sources[key.Name].Data[key.Key]
		entry := entryOf(salt, content)
		c.Entries[key], c.current[entry] = entry, content
	}
	used := entriesIn(users, name)
	c.needed = c.withStored(func(entry string) bool { return used[entry] })
	if sizeOf(c.needed) > maxStoreBytes {
		c.Problem.Text = fmt.Sprintf("Secret %s has no room for another change of files: wait for the running rollouts, or undo the change", name)
	}
	return c
}

func entryOf(salt, content []byte) string {
	digest := hmac.New(sha256.New, salt)
	digest.Write(content)
	return hex.EncodeToString(digest.Sum(nil)[:10])
}

// Content returns the value of a key; nil if it is unknown.
func (c Copies) Content(name, key string) []byte {
	return c.current[c.Entries[builtin.SecretKey{Name: name, Key: key}]]
}

// Redirect points all files from Secrets at the store, also a file without an entry. So no variable can make a machine read another Secret.
func Redirect(cluster *clusterv1.Cluster, values map[string]any, entries map[builtin.SecretKey]string) map[string]any {
	if !builtin.IsCurrent(cluster) {
		return values
	}
	return builtin.WithSecrets(values, func(source builtin.SecretKey) builtin.SecretKey {
		entry, known := entries[source]
		if !known {
			entry = "unknown"
		}
		return builtin.SecretKey{Name: StoreName(cluster.Name), Key: entry}
	})
}

// Mark gives the wanted control plane the StoreLabel. It outlasts the last file of the variables, until the store is deleted.
func (c Copies) Mark(controlPlane *unstructured.Unstructured) {
	if c.store != nil {
		labels := controlPlane.GetLabels()
		labels[StoreLabel] = ""
		controlPlane.SetLabels(labels)
	}
}

// Add stores the current contents; nil if the store has them. Earlier contents stay as far as there is room, because Machines may
// still need them for their start or for an approved update.
func (c Copies) Add() plan.Action {
	if len(c.Entries) == 0 {
		return nil
	}
	data := c.withStored(func(string) bool { return true })
	if sizeOf(data) > maxStoreBytes {
		data = c.needed
	}
	return c.write(data, "machines get their files from Secrets through these copies")
}

// Prune removes the contents that no template has; nil if there are none. It is for a Cluster whose Machines are all up to date.
func (c Copies) Prune() plan.Action {
	const reason = "no machine needs the earlier files any more"
	switch {
	case c.store == nil:
		return nil
	case len(c.needed) == 1: // the salt
		return plan.Delete{Ref: plan.RefTo(secretKind, c.store), ResourceVersion: c.store.ResourceVersion, Takes: plan.Nothing, Reason: reason}
	}
	return c.write(c.needed, reason)
}

// write also takes over a store that a restore has left without its owner.
func (c Copies) write(data map[string][]byte, reason string) plan.Action {
	owners := []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind), c.cluster, true)}
	isOwner := func(other metav1.OwnerReference) bool {
		return other.UID == owners[0].UID && other.APIVersion == owners[0].APIVersion
	}
	if c.store != nil && maps.EqualFunc(c.store.Data, data, bytes.Equal) && slices.ContainsFunc(c.store.OwnerReferences, isOwner) {
		return nil
	}
	encoded := map[string]any{}
	for entry, content := range data {
		encoded[entry] = base64.StdEncoding.EncodeToString(content)
	}
	if c.store == nil {
		secret := plan.Intent(secretKind, &corev1.Secret{Type: storeSecretType, ObjectMeta: metav1.ObjectMeta{
			Namespace: c.cluster.Namespace, Name: StoreName(c.cluster.Name), OwnerReferences: owners,
			Labels: map[string]string{clusterv1.ClusterNameLabel: c.cluster.Name},
		}})
		secret.Object["data"] = encoded
		return plan.Create{Object: secret, Reason: reason}
	}
	return plan.Patch{Ref: plan.RefTo(secretKind, c.store), Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: c.store.ResourceVersion},
		{Op: "add", Path: "/metadata/ownerReferences", Value: owners}, {Op: "add", Path: "/data", Value: encoded, Secret: true},
	}}
}

func (c Copies) stored() map[string][]byte {
	if c.store == nil {
		return nil
	}
	return c.store.Data
}

// withStored returns the current contents, and some of the earlier ones.
func (c Copies) withStored(keeps func(entry string) bool) map[string][]byte {
	data := maps.Clone(c.current)
	for entry, content := range c.stored() {
		if _, isCurrent := data[entry]; !isCurrent && keeps(entry) {
			data[entry] = content
		}
	}
	return data
}

func sizeOf(data map[string][]byte) (size int) {
	for entry, content := range data {
		size += len(entry) + len(content)
	}
	return size
}

// entriesIn returns the keys of a Secret that control planes and bootstrap templates refer to.
func entriesIn(users []*unstructured.Unstructured, secret string) map[string]bool {
	entries := map[string]bool{}
	for _, user := range users {
		for _, path := range [][]string{{"spec", "kubeadmConfigSpec", "files"}, {"spec", "template", "spec", "files"}} {
			list, _, _ := unstructured.NestedFieldNoCopy(user.Object, path...)
			files, _ := list.([]any)
			for _, file := range files {
				fields, _ := file.(map[string]any)
				if from, _, _ := unstructured.NestedStringMap(fields, "contentFrom", "secret"); from["name"] == secret {
					entries[from["key"]] = true
				}
			}
		}
	}
	return entries
}
