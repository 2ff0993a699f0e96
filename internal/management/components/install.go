// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Installer changes the providers of a management cluster. Each operation can be repeated after an interruption.
type Installer struct {
	Config *rest.Config
	Client client.Client
	// Store has the programs of a management cluster of slipway up on this machine; nil for other ones.
	Store *program.Store
	// Wrap is for the clients that are created from Config.
	Wrap install.Wrapper
}

// Request describes an installation or an upgrade.
type Request struct {
	Components *Components
	Upgrade    bool
	Overrides  Overrides
	// Program replaces the image of the provider's controllers beside slipway up. If it is empty and the version stays, so does the program.
	Program string
	// Approve is called before programs from images are downloaded and run for the first time. An error ends the installation.
	Approve func([]program.Origin) error
	// Progress receives the bytes of a download.
	Progress func(origin program.Origin, done, total int64)
}

// Prepared is a request that has passed all checks.
type Prepared struct {
	*Components
	// Previous is the installed version; empty if there is none.
	Previous string
	// OwnCertificates is true if Slipway, and not cert-manager, issues the certificates.
	OwnCertificates bool
	// Warning describes a limit of the installation; mostly empty.
	Warning string

	// resumed is true after an interrupted command.
	resumed bool
	// earlierCommand applies the installed release again.
	earlierCommand string
	// programs has the files of each Deployment in the order of program.Containers, and files has each once. Both are empty for Pods.
	programs map[string][]*program.File
	files    []*program.File
	kinds    []schema.GroupKind
}

// Undo continues a sentence with the way back from a failed installation or upgrade. It is empty if the version stays.
func (p *Prepared) Undo() string {
	switch p.Previous {
	case "":
		return ", or undo it with: " + shell.Command("slipway provider remove %s", p.Name)
	case p.Version:
		return ""
	}
	return ", or go back with: " + p.earlierCommand
}

// Discard removes the downloads that Apply has not used.
func (p *Prepared) Discard() {
	for _, file := range p.files {
		file.Discard()
	}
}

// Prepare checks a request against the management cluster and completes its objects. It writes only temporary files, which
// Prepared.Discard removes.
func (i Installer) Prepare(ctx context.Context, request Request, now time.Time) (*Prepared, error) {
	p := &Prepared{Components: request.Components}
	if err := i.prepare(ctx, request, p, now); err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}

func (i Installer) prepare(ctx context.Context, request Request, p *Prepared, now time.Time) error {
	installed, err := findEntry(ctx, i.Client, p.Name)
	if err != nil {
		return err
	}
	if err := errors.Join(p.checkInstalled(installed, request.Upgrade), i.checkOwners(ctx, p.Components), i.checkCharts(ctx, p.Components)); err != nil {
		return err
	}
	running, err := deploymentsOf(ctx, i.Client, p.Namespace, p.Name)
	if err != nil {
		return err
	}
	if i.Store == nil {
		err = i.checkPodsRun(ctx, request)
	} else {
		err = i.findPrograms(ctx, request, p, running)
	}
	if err != nil {
		return err
	}
	if err := p.editManager(request.Overrides.orRecorded(running).applyTo); err != nil {
		return err
	}
	var hosts []string
	if i.Store != nil {
		if err := i.usePrograms(ctx, p, running); err != nil {
			return err
		}
		hosts = []string{"127.0.0.1"}
	}
	_, err = i.Client.RESTMapper().RESTMapping(schema.GroupKind{Group: certManagerGroup, Kind: "Certificate"})
	p.OwnCertificates = i.Store != nil || meta.IsNoMatchError(err)
	if p.OwnCertificates {
		if err = p.issueCertificates(ctx, i.Client, now, hosts...); err == nil {
			err = p.addInjectionPolicy(i.Client.RESTMapper())
		}
	} else {
		p.dropPlaceholderBundles()
	}
	if err == nil {
		err = p.editDeployments(p.recordSettings)
	}
	if err != nil {
		return err
	}
	p.kinds = kindsOf(installed, p.Objects)
	return i.checkServed(p.Components)
}

// recordSettings changes the Pod template with the Secrets and ConfigMaps, because a process reads them only at its start.
func (p *Prepared) recordSettings(deployment *appsv1.Deployment) error {
	text, err := json.Marshal(slices.Concat(p.ofKind("Secret"), p.ofKind("ConfigMap")))
	// slipway.dev/settings is an annotation on the Pod template of a provider. It holds a hash of the provider's Secrets and
	// ConfigMaps, so that new Pods start when they change.
	metav1.SetMetaDataAnnotation(&deployment.Spec.Template.ObjectMeta, "slipway.dev/settings", fmt.Sprintf("%.8x", sha256.Sum256(text)))
	return err
}

func (p *Prepared) checkInstalled(installed *entry, upgrade bool) error {
	switch {
	case installed == nil && upgrade:
		return fmt.Errorf("provider %s is not installed; repeat this command as slipway provider install", p.Name)
	case installed == nil:
		return nil
	case installed.has(builtInAnnotation):
		return builtInError(p.Name)
	case installed.GetNamespace() != p.Namespace:
		return fmt.Errorf("provider %s is installed in namespace %s, and these components use %s; remove it first, which keeps its clusters", p.Name, installed.GetNamespace(), p.Namespace)
	case p.source.Implicit && versions.IsOlder(p.Version, installed.version()):
		return fmt.Errorf("provider %[1]s is installed in version %[2]s, and the release that was found, %[3]s, is older; name the version: %[1]s:%[2]s keeps it, and %[1]s:%[3]s downgrades",
			p.Name, installed.version(), p.Version)
	case !upgrade && installed.version() != p.Version && !installed.has(unfinishedAnnotation):
		return fmt.Errorf("provider %s is installed in version %s; to change it to %s, repeat this command as slipway provider upgrade",
			p.Name, installed.version(), p.Version)
	}
	p.Previous, p.resumed, p.earlierCommand = installed.version(), installed.has(unfinishedAnnotation), installed.upgradeCommand()
	return nil
}

// checkOwners refuses objects that belong to another provider. Two controllers of one kind would undo each other's work.
func (i Installer) checkOwners(ctx context.Context, c *Components) error {
	for _, object := range c.Objects {
		if object.GetKind() == namespaceKind {
			continue
		}
		live := &metav1.PartialObjectMetadata{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		if err := i.Client.Get(ctx, client.ObjectKeyFromObject(object), live); apierrors.IsNotFound(err) || meta.IsNoMatchError(err) {
			continue
		} else if err != nil {
			return fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
		}
		owner := live.Labels[clusterv1.ProviderNameLabel]
		if owner == "" || owner == c.Name {
			continue
		}
		other, err := findEntry(ctx, i.Client, owner)
		switch problem := fmt.Sprintf("%s has the %s %s, which belongs to provider %s", c.Name, object.GetKind(), object.GetName(), owner); {
		case err != nil:
			return err
		case other != nil && other.has(builtInAnnotation):
			return fmt.Errorf("%s: %w", problem, builtInError(owner))
		case other != nil:
			return fmt.Errorf("%s; only one can serve it: slipway provider remove %s", problem, owner)
		}
	}
	return nil
}

// checkServed refuses objects of kinds that neither the management cluster nor the provider has.
func (i Installer) checkServed(c *Components) error {
	own := map[schema.GroupKind]bool{}
	for _, crd := range c.ofKind(crdKind) {
		own[definedKind(crd)] = true
	}
	for _, object := range c.Objects {
		kind := object.GroupVersionKind()
		if _, err := i.Client.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version); meta.IsNoMatchError(err) && !own[kind.GroupKind()] {
			return fmt.Errorf("%s has the %s %s, and the management cluster does not serve that kind in %s; install its CRD first", c.Name, kind.Kind, object.GetName(), kind.GroupVersion())
		}
	}
	return nil
}

func definedKind(crd *unstructured.Unstructured) schema.GroupKind {
	group, _, _ := unstructured.NestedString(crd.Object, "spec", "group")
	kind, _, _ := unstructured.NestedString(crd.Object, "spec", "names", "kind")
	return schema.GroupKind{Group: group, Kind: kind}
}

// Apply writes the objects, and deletes the ones that only the previous version had.
func (i Installer) Apply(ctx context.Context, p *Prepared) error {
	for _, file := range p.files {
		if err := i.Store.Add(p.Name, file); err != nil {
			return err
		}
	}
	var kinds []string
	for _, kind := range p.kinds {
		kinds = append(kinds, kind.String())
	}
	annotations := map[string]string{kindsAnnotation: strings.Join(kinds, ",")}
	if place := p.source.place(); place != "" {
		annotations[sourceAnnotation] = place
	}
	if !p.certificatesExpire.IsZero() {
		annotations[expiryAnnotation] = p.certificatesExpire.UTC().Format(time.RFC3339)
	}
	finished := newEntry(p.Name, p.Namespace, p.Version, maps.Clone(annotations))
	annotations[unfinishedAnnotation] = ""
	// The entry is first, so that list and remove find an interrupted installation.
	begun := newEntry(p.Name, p.Namespace, p.Version, annotations).Unstructured
	if err := install.Apply(ctx, i.Config, append(p.ofKind(namespaceKind), begun), i.Wrap); err != nil {
		return err
	}
	ordered := slices.SortedStableFunc(slices.Values(p.Objects), func(a, b *unstructured.Unstructured) int { return applyOrder[a.GetKind()] - applyOrder[b.GetKind()] })
	first := slices.IndexFunc(ordered, func(object *unstructured.Unstructured) bool { return object.GetKind() == deploymentKind })
	if err := install.Apply(ctx, i.Config, ordered[:first], i.Wrap); err != nil {
		return err
	}
	if err := i.awaitInjection(ctx, p.Components); err != nil {
		return err
	}
	if err := install.Apply(ctx, i.Config, ordered[first:], i.Wrap); err != nil {
		return err
	}
	if err := i.injectIntoExisting(ctx, p.Components); err != nil {
		return err
	}
	if err := i.deleteObjects(ctx, p.Namespace, p.Name, p.kinds, p.Objects); err != nil {
		return err
	}
	if err := install.Apply(ctx, i.Config, []*unstructured.Unstructured{finished.Unstructured}, i.Wrap); err != nil || i.Store == nil {
		return err
	}
	return i.Store.RemoveExcept(p.Name, p.files...)
}

// applyOrder starts the provider after its rights and Secrets exist. Its webhooks are last, because they could refuse
// the other objects until it runs.
var applyOrder = map[string]int{deploymentKind: 1, "MutatingWebhookConfiguration": 2, "ValidatingWebhookConfiguration": 2}

// deploymentsOf ignores other namespaces, in which any user may set the label.
func deploymentsOf(ctx context.Context, reader client.Reader, namespace, name string) ([]appsv1.Deployment, error) {
	list := &appsv1.DeploymentList{}
	if err := reader.List(ctx, list, client.InNamespace(namespace), client.MatchingLabels{clusterv1.ProviderNameLabel: name}); err != nil {
		return nil, fmt.Errorf("list the Deployments of %s: %w", name, err)
	}
	return list.Items, nil
}
