// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

// Reader returns a reader that converts these kinds to DockerCluster and DockerMachine. Other kinds are read
// unchanged.
func (k Kinds) Reader(reader engine.Reader) engine.Reader {
	if k == Docker {
		return reader
	}
	return convertingEngineReader{reader, convertingReader{reader}}
}

// For returns the input for reconciled objects of these kinds.
func (k Kinds) For(object client.Object) engine.Input {
	if k == Docker {
		return engine.For(object)
	}
	return engine.Watches(object, func(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
		cluster, isCluster := object.(*infrav1.DevCluster)
		machine, isMachine := object.(*infrav1.DevMachine)
		if isCluster && cluster.Spec.Backend.InMemory == nil || isMachine && machine.Spec.Backend.InMemory == nil {
			return []engine.Key{client.ObjectKeyFromObject(object)}
		}
		return nil
	})
}

type convertingEngineReader struct {
	engine.Reader
	converted convertingReader
}

func (r convertingEngineReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	return r.converted.Get(ctx, key, object, options...)
}

func (r convertingEngineReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	return r.converted.List(ctx, list, options...)
}

func (r convertingEngineReader) APIReader() client.Reader {
	return Dev.ClientReader(r.Reader.APIReader())
}

// ClientReader is Reader for a plain client.Reader.
func (k Kinds) ClientReader(reader client.Reader) client.Reader {
	if k == Docker {
		return reader
	}
	return convertingReader{reader}
}

// convertingReader reads DevClusters and DevMachines as DockerClusters and DockerMachines. It returns "not found" for
// objects with another backend.
type convertingReader struct{ client.Reader }

func (r convertingReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	switch object := object.(type) {
	case *infrav1.DockerCluster:
		dev := &infrav1.DevCluster{}
		if err := r.Reader.Get(ctx, key, dev, options...); err != nil {
			return err
		}
		if dev.Spec.Backend.InMemory != nil {
			return notFound(Dev.ClusterGVK(), key)
		}
		*object = toDockerCluster(dev)
		return nil
	case *infrav1.DockerMachine:
		dev := &infrav1.DevMachine{}
		if err := r.Reader.Get(ctx, key, dev, options...); err != nil {
			return err
		}
		if dev.Spec.Backend.InMemory != nil {
			return notFound(Dev.MachineGVK(), key)
		}
		*object = ToDockerMachine(dev)
		return nil
	default:
		return r.Reader.Get(ctx, key, object, options...)
	}
}

func notFound(kind schema.GroupVersionKind, key client.ObjectKey) error {
	return apierrors.NewNotFound(schema.GroupResource{Group: kind.Group, Resource: kind.Kind}, key.Name)
}

func (r convertingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	switch list := list.(type) {
	case *infrav1.DockerClusterList:
		found := &infrav1.DevClusterList{}
		if err := r.Reader.List(ctx, found, options...); err != nil {
			return err
		}
		list.ListMeta, list.Items = found.ListMeta, nil
		for i := range found.Items {
			if found.Items[i].Spec.Backend.InMemory == nil {
				list.Items = append(list.Items, toDockerCluster(&found.Items[i]))
			}
		}
		return nil
	case *infrav1.DockerMachineList:
		found := &infrav1.DevMachineList{}
		if err := r.Reader.List(ctx, found, options...); err != nil {
			return err
		}
		list.ListMeta, list.Items = found.ListMeta, nil
		for i := range found.Items {
			if found.Items[i].Spec.Backend.InMemory == nil {
				list.Items = append(list.Items, ToDockerMachine(&found.Items[i]))
			}
		}
		return nil
	default:
		return r.Reader.List(ctx, list, options...)
	}
}
