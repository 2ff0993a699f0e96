// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
)

// FilesRequest holds the arguments and flags of slipway host allow-files.
type FilesRequest struct {
	Names []string
	// Cluster selects the Hosts that serve it now.
	Cluster  string
	Withdraw bool
}

// Validate returns a usage error, or nil.
func (r FilesRequest) Validate() error {
	if (len(r.Names) == 0) == (r.Cluster == "") {
		return operations.UsageErrorf("slipway host allow-files needs either names of Hosts or --cluster")
	}
	return nil
}

// AllowFiles sets or removes spec.allowFiles of Hosts.
func (v Inventory) AllowFiles(ctx context.Context, request FilesRequest) error {
	if err := request.Validate(); err != nil {
		return err
	}
	selected, err := v.named(ctx, request.Names)
	if err != nil {
		return err
	}
	if request.Cluster != "" {
		selected = hosts.Serving(selected, request.Cluster)
	}
	if len(selected) == 0 {
		return fmt.Errorf("no Host serves Cluster %s/%s; name the Hosts, which you see with: slipway host list%s",
			v.Namespace, request.Cluster, operations.NamespaceFlag(v.Namespace))
	}
	value, state, meaning := "true", "allows files", "Everyone who may edit a Cluster in this namespace can now become root on these hosts."
	if request.Withdraw {
		value, state, meaning = "null", "does not allow files", "The files that these hosts have stay until you remove their variables from the Cluster."
	}
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"allowFiles":%s}}`, value))
	for i := range selected {
		host := &selected[i]
		if err := v.Client.Patch(ctx, host, patch, operations.FieldOwner); err != nil {
			return fmt.Errorf("update Host %s: %w", host.Name, err)
		}
		if host.Spec.AllowFiles == request.Withdraw { // the API server drops a field that it does not know
			return fmt.Errorf("Host %s has not kept spec.allowFiles; update Slipway in the management cluster", host.Name)
		}
		v.Report("Host %s/%s %s.", host.Namespace, host.Name, state)
	}
	v.Report("%s", meaning)
	return nil
}
