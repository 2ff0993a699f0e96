// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
)

// classFlags select a ClusterClass and the values of its variables.
type classFlags struct {
	class string
	creation.ClassChoices
}

func (f *classFlags) addFlags(command *cobra.Command) {
	flags := command.Flags()
	flags.StringVar(&f.class, "class", "", "ClusterClass that describes the cluster: NAME or NAMESPACE/NAME; built in: "+strings.Join(builtin.Current, ", "))
	flags.StringArrayVar(&f.Values, "set", nil, "value of a variable of the class, such as cpu=4 or limits.pods=200; may be repeated")
	flags.StringToIntVar(&f.Workers, "workers", nil, "number of worker machines by their class, such as small=3,large=1")
	flags.StringToIntVar(&f.Pools, "pools", nil, "number of machines in MachinePools by their class, such as spot=3")
}

func (f classFlags) isUsed() bool {
	return f.class != "" || len(f.Values)+len(f.Workers)+len(f.Pools) > 0
}

// key returns the namespace and name of the class.
func (f classFlags) key(namespace string) client.ObjectKey {
	if other, name, found := strings.Cut(f.class, "/"); found {
		return client.ObjectKey{Namespace: other, Name: name}
	}
	return client.ObjectKey{Namespace: namespace, Name: f.class}
}

var classKind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)

// findClass reads the class that the flags name for a Cluster in a namespace.
func (t *tool) findClass(ctx context.Context, m *managementCluster, flags classFlags, namespace string) (class *clusterv1.ClusterClass, err error) {
	if slices.Contains(builtin.Names, flags.class) {
		class = &clusterv1.ClusterClass{}
		return class, cmp.Or(m.checkInstalled(), creation.WithBuiltin(m.client).Get(ctx, flags.key(namespace), class))
	}
	if namespace == m.namespace && !strings.Contains(flags.class, "/") {
		if namespace, err = t.findNamespace(ctx, m, classKind, flags.class, harmlessUse); err != nil {
			return nil, err
		}
	}
	return m.getClass(ctx, flags.key(namespace))
}

// getClass reads a class. The error names the existing ones.
func (m *managementCluster) getClass(ctx context.Context, key client.ObjectKey) (*clusterv1.ClusterClass, error) {
	if err := m.checkInstalled(); err != nil {
		return nil, err
	}
	class := &clusterv1.ClusterClass{}
	err := m.client.Get(ctx, key, class)
	if err == nil {
		return class, nil
	}
	if !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("read ClusterClass %s: %w", key, err)
	}
	list := &clusterv1.ClusterClassList{}
	if err := m.listVisible(ctx, list, key.Namespace); err != nil {
		return nil, fmt.Errorf("list ClusterClasses: %w", err)
	}
	if len(list.Items) == 0 {
		return nil, fmt.Errorf("ClusterClass %s does not exist, and there are no others; apply one, such as examples/class", key)
	}
	names := make([]string, len(list.Items))
	for i := range list.Items {
		names[i] = list.Items[i].Namespace + "/" + list.Items[i].Name
	}
	slices.Sort(names)
	return nil, fmt.Errorf("ClusterClass %s does not exist; there are: %s", key, strings.Join(names, ", "))
}
