// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/encryption"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
)

// StoredObjects returns the objects of custom resources, such as clusters.cluster.x-k8s.io, as JSON. It starts no process and changes
// no file. After a crash it errs on the side of too many: an object of the last moment may appear twice, or although it was deleted.
func (c Contents) StoredObjects(ctx context.Context, resources ...string) ([][]byte, error) {
	d := datadir.Dir(c.Home)
	if err := d.CheckNoUnfinishedRestore(); err != nil {
		return nil, err
	}
	var prefixes []string
	for _, resource := range resources {
		prefixes = append(prefixes, localetcd.Prefix(resource))
	}
	values, err := c.readValues(ctx, prefixes...)
	if err != nil || len(values) == 0 {
		return nil, err
	}
	return encryption.DecryptValues(d, values)
}

// StoredID reads the ID of the management cluster from etcd, for directories whose settings lack it. It is empty if none has run.
func (c Contents) StoredID(ctx context.Context) (string, error) {
	values, err := c.readValues(ctx, localetcd.Prefix("namespaces")+"kube-system")
	for _, value := range values {
		var namespace corev1.Namespace
		if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, &namespace); err != nil {
			return "", fmt.Errorf("read namespace kube-system: %w", err)
		}
		if namespace.Name == "kube-system" {
			return string(namespace.UID), nil
		}
	}
	return "", err
}

func (c Contents) readValues(ctx context.Context, prefixes ...string) ([][]byte, error) {
	switch d := datadir.Dir(c.Home); {
	case c.Running:
		values, err := localetcd.ReadRunning(ctx, d, prefixes)
		if err != nil {
			return nil, fmt.Errorf("read from etcd: %w: try again after: %s", err, d.Command("down"))
		}
		return values, nil
	case d.HasData():
		return localetcd.ReadStopped(d, prefixes)
	}
	return nil, nil
}
