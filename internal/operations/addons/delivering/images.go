// SPDX-License-Identifier: Apache-2.0

package delivering

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/internal/providers/nodedelivery"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Load is a request of slipway image load.
type Load struct {
	// Sources are files, images of the container engine, or "-" for the standard input.
	Sources []string
	// IfMissing is as in delivery.Image.
	IfMissing bool
}

// Loader changes the images of a Cluster.
type Loader struct {
	Client  client.Client
	Cluster *clusterv1.Cluster
	// Store is that of the controllers. If it is empty, they run elsewhere, and the Loader sends the images to the Machines itself.
	Store    imagestore.Store
	Machines access.Provider
	// Engine is the address of the container engine; empty for the default.
	Engine string
	// Step announces work, and Note adds a remark.
	Step func(string)
	Note func(format string, values ...any)
}

// Load lists images in the Cluster after all sources have passed their checks, and returns their names.
func (l Loader) Load(ctx context.Context, request Load) ([]string, error) {
	listed, err := delivery.ImagesOf(l.Cluster)
	if err != nil {
		return nil, err
	}
	store := l.Store
	if store == "" {
		folder, err := os.MkdirTemp(platform.LargeTempDir(), "slipway-images-")
		if err != nil {
			return nil, fmt.Errorf("%w; set TMPDIR to a folder with room for the images", err)
		}
		defer os.RemoveAll(folder)
		store = imagestore.Store(folder)
	} else {
		defer l.sweep(ctx)
		hold, err := store.Hold()
		if err != nil {
			return nil, err
		}
		defer hold.Close()
	}
	images, err := l.read(ctx, store.For(client.ObjectKeyFromObject(l.Cluster)), request)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkCount(listed.With(images)), l.checkArchitectures(ctx, images)); err != nil {
		return nil, err
	}
	if l.Store == "" {
		if err := l.send(ctx, store, images); err != nil {
			return nil, err
		}
	}
	l.noteNames(listed, images)
	return delivery.Names(images), l.change(ctx, func(all delivery.Images) delivery.Images { return all.With(images) })
}

// Forget removes images from the Cluster's list.
func (l Loader) Forget(ctx context.Context, names []string) error {
	listed, err := delivery.ImagesOf(l.Cluster)
	if err != nil {
		return err
	}
	full := make([]string, len(names))
	for i, name := range names {
		full[i], _ = delivery.FullName(name)
		if !slices.Contains(delivery.Names(listed.Items), full[i]) {
			return fmt.Errorf("Cluster %s has no loaded image %q; list them with: %s", l.Cluster.Name, name,
				shell.Command("slipway image list --cluster %s%s", l.Cluster.Name, operations.NamespaceFlag(l.Cluster.Namespace)))
		}
	}
	defer l.sweep(ctx)
	return l.change(ctx, func(all delivery.Images) delivery.Images { return all.Without(full) })
}

func (l Loader) sweep(ctx context.Context) {
	if l.Store != "" {
		_ = l.Store.Sweep(ctx, l.Client) // the controllers repeat it each minute, and log failures
	}
}

func (l Loader) change(ctx context.Context, change func(delivery.Images) delivery.Images) error {
	return annotate(ctx, l.Client, l.Cluster, func(cluster *clusterv1.Cluster) error {
		all, err := delivery.ImagesOf(cluster)
		all = change(all)
		metav1.SetMetaDataAnnotation(&cluster.ObjectMeta, delivery.ImagesAnnotation, records.Encode(all))
		return cmp.Or(err, checkCount(all))
	})
}

func checkCount(all delivery.Images) error {
	if len(all.Items) > delivery.MaxImages {
		return fmt.Errorf("a cluster takes at most %d images; remove some with slipway image forget, or use a registry", delivery.MaxImages)
	}
	return nil
}

func hasVariant(images []delivery.Image, name, architecture string) bool {
	return slices.ContainsFunc(images, func(image delivery.Image) bool { return image.Name == name && image.Architecture == architecture })
}

func (l Loader) checkArchitectures(ctx context.Context, images []delivery.Image) error {
	nodes, err := Architectures(ctx, l.Client, l.Cluster)
	for _, name := range delivery.Names(images) {
		missing := slices.DeleteFunc(slices.Clone(nodes), func(architecture string) bool { return hasVariant(images, name, architecture) })
		if len(missing) > 0 && len(missing) == len(nodes) {
			return fmt.Errorf("%s is for another architecture than the nodes; build or pull it with --platform linux/%s", name, missing[0])
		} else if len(missing) > 0 {
			l.Note("%s has no variant for %s, so these nodes do not get it.", name, missing[0])
		}
	}
	return err
}

func (l Loader) noteNames(before delivery.Images, images []delivery.Image) {
	for _, name := range delivery.Names(images) {
		if strings.HasSuffix(name, ":latest") {
			l.Note("Pods pull %s from its registry unless they set imagePullPolicy: IfNotPresent; other tags need no such setting.", name)
		}
		if slices.ContainsFunc(before.Items, func(old delivery.Image) bool { return old.Name == name && !slices.Contains(images, old) }) {
			l.Note("%s has new content; running Pods keep the old one until you restart them, as with kubectl rollout restart.", name)
		}
	}
}

// send needs to reach only one machine that fits each image: the controllers copy from it to the others.
func (l Loader) send(ctx context.Context, store imagestore.Store, images []delivery.Image) error {
	all, err := listMachines(ctx, l.Client, l.Cluster)
	if err != nil {
		return err
	}
	unsent, cause := delivery.Names(images), errors.New("no machine of their architecture runs yet")
	for _, machine := range all {
		if !delivery.Bootstrapped(machine) || ctx.Err() != nil {
			continue
		}
		l.Step("Sending to Machine " + machine.Name)
		architecture, err := nodedelivery.Operator{Machines: l.Machines, Store: store}.Send(ctx, machine, images)
		if err != nil {
			cause = err
			continue
		}
		unsent = slices.DeleteFunc(unsent, func(name string) bool { return hasVariant(images, name, architecture) })
	}
	if len(unsent) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("the controllers cannot read your files, and this command could send them to no machine (%w); run it as the owner of slipway up, "+
		"or where it reaches the running machines by SSH or their container engine", cause)
}
