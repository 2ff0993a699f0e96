// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/components/image"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// checkPodsRun is for a management cluster whose data directory, if any, is not on this machine.
func (i Installer) checkPodsRun(ctx context.Context, request Request) error {
	const advice = "run this command on the Linux machine of slipway up, or use a management cluster with nodes"
	if request.Program != "" {
		return cmp.Or(platform.RequireLinux("--program", advice),
			errors.New("--program needs a management cluster that slipway up runs on this machine; without it, the provider runs as a Pod"))
	}
	nodes := &metav1.PartialObjectMetadataList{}
	nodes.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NodeList"))
	if err := i.Client.List(ctx, nodes, client.Limit(1)); err == nil && len(nodes.Items) == 0 {
		return cmp.Or(platform.RequireLinux("installing a provider in a management cluster without nodes", advice),
			errors.New("the management cluster has no nodes for the provider's Pod; if slipway up runs it, repeat this on its machine, as its user"))
	}
	return nil
}

// programChoice selects the program of each container of a provider.
type programChoice struct {
	store    *program.Store
	provider string
	// own is the user's program, if any. It replaces that of manager, the container with the provider's controllers.
	own     *program.File
	manager *corev1.Container
	// approved are the programs that the user has accepted before, and sameVersion keeps their digests.
	approved    []program.Origin
	sameVersion bool
	images      map[string]image.Image
}

// findPrograms gets the programs of all containers. It runs none of them.
func (i Installer) findPrograms(ctx context.Context, request Request, p *Prepared, running []appsv1.Deployment) error {
	choice, err := i.newProgramChoice(request, p, running)
	if err != nil {
		return err
	}
	var unknown []program.Origin
	byKey := map[string]*program.File{}
	p.programs = map[string][]*program.File{}
	err = p.editDeployments(func(d *appsv1.Deployment) error {
		if d.Namespace != p.Namespace {
			return fmt.Errorf("Deployment %s is not in the provider's namespace %s, so slipway up cannot run it; use a management cluster with nodes",
				d.Name, p.Namespace)
		}
		for _, container := range program.Containers(d) {
			file, err := choice.fileFor(ctx, container)
			if err != nil {
				return err
			}
			if byKey[file.Key()] == nil {
				byKey[file.Key()] = file
				p.files = append(p.files, file)
				if file.Origin != nil && !slices.ContainsFunc(choice.approved, file.Origin.Same) {
					unknown = append(unknown, *file.Origin)
				}
			}
			p.programs[d.Name] = append(p.programs[d.Name], byKey[file.Key()])
		}
		return program.Check(d)
	})
	if err == nil && len(unknown) > 0 {
		err = request.Approve(unknown)
	}
	if err != nil {
		return err
	}
	for _, file := range p.files {
		if err := i.Store.Download(ctx, p.Name, file, request.Progress); err != nil {
			return err
		}
	}
	return nil
}

func (i Installer) newProgramChoice(request Request, p *Prepared, running []appsv1.Deployment) (*programChoice, error) {
	approved, err := i.Store.Origins(p.Name)
	if err != nil {
		return nil, err
	}
	choice := &programChoice{store: i.Store, provider: p.Name, approved: approved, sameVersion: p.Previous == p.Version, images: map[string]image.Image{}}
	deployments, err := p.deployments()
	if err != nil {
		return nil, err
	}
	choice.manager = program.Manager(&p.findManager(deployments).Spec.Template.Spec)
	if request.Program != "" {
		choice.own, err = program.Open(request.Program)
	} else if installed := named(running, p.manager); choice.sameVersion && len(installed) > 0 {
		// After an interrupted upgrade, the inventory has the new version, and the Deployment the program of the old one.
		if !p.resumed || program.Manager(&installed[0].Spec.Template.Spec).Image == choice.manager.Image {
			choice.own, err = i.Store.OwnFile(&installed[0])
		}
	}
	return choice, err
}

// isManager reports whether a container has the image and the program of the provider's controllers.
func (c *programChoice) isManager(container *corev1.Container) bool {
	return container.Image == c.manager.Image && (len(container.Command) == 0 || len(c.manager.Command) == 0 || container.Command[0] == c.manager.Command[0])
}

// fileFor also writes the digest and the command of the image into the container.
func (c *programChoice) fileFor(ctx context.Context, container *corev1.Container) (*program.File, error) {
	if c.own != nil && c.isManager(container) {
		return c.own, nil
	}
	found, known := c.images[container.Image]
	if !known {
		var err error
		if found, err = c.findImage(ctx, container.Image); err != nil {
			return nil, err
		}
		c.images[container.Image] = found
	}
	return program.FromImage(found, container)
}

// findImage keeps the digest of an installed version, so that new credentials need no registry and change no program.
func (c *programChoice) findImage(ctx context.Context, name string) (image.Image, error) {
	for _, origin := range slices.Backward(c.approved) {
		if !c.sameVersion || origin.Name != name {
			continue
		}
		if c.store.Has(c.provider, origin) {
			return origin.Image, nil
		}
		// If the registry has dropped the digest, the tag decides.
		if _, err := image.Resolve(ctx, origin.Pinned()); err == nil {
			return origin.Image, nil
		}
		break
	}
	return image.Resolve(ctx, name)
}

// usePrograms gives each Deployment its programs and its ports.
func (i Installer) usePrograms(ctx context.Context, p *Prepared, running []appsv1.Deployment) error {
	deployments, err := p.deployments()
	if err != nil {
		return err
	}
	ports, taken := map[string]program.Ports{}, []int{}
	for _, d := range deployments {
		if ports[d.Name], err = i.Store.ChoosePorts(named(running, d.Name), taken...); err != nil {
			return err
		}
		taken = append(taken, ports[d.Name].Webhook, ports[d.Name].Health)
	}
	withWebhooks := p.useLoopback(deployments, ports)
	return p.editDeployments(func(d *appsv1.Deployment) error {
		return program.Adapt(ctx, d, program.Process{
			Files: p.programs[d.Name], Ports: ports[d.Name], WithWebhooks: withWebhooks[d.Name], Secondary: d.Name != p.manager,
		})
	})
}

// named returns at most one Deployment.
func named(deployments []appsv1.Deployment, name string) []appsv1.Deployment {
	return slices.DeleteFunc(slices.Clone(deployments), func(d appsv1.Deployment) bool { return d.Name != name })
}
