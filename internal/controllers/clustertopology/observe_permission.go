// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// Refusing is a control plane or a group with Hosts that do not allow files.
type Refusing struct {
	Hosts []string
	// Running has the files of each Machine that has some from variables; nil if all Machines match their templates.
	Running [][]bootstrapv1.File `json:",omitempty"`
}

func (o *observer) observePermission() error {
	s := o.snapshot
	if s.Cluster.Spec.InfrastructureRef.Kind != hostsv1.HostClusterKind {
		return nil
	}
	parts, err := gates.ReadParts(o.ctx, o.reader, s.Cluster)
	if err != nil {
		return err
	}
	s.Refusing = map[string]Refusing{}
	isSettled := allComplete(*s)
	for part, members := range parts.Machines {
		refusing := Refusing{Hosts: hosts.RefusingFiles(parts.Hosts, members)}
		if len(refusing.Hosts) == 0 {
			continue
		}
		for _, machine := range members {
			ref := machine.Spec.Bootstrap.ConfigRef
			if isSettled || machine.DeletionTimestamp != nil || ref.APIGroup != bootstrapv1.GroupVersion.Group {
				continue
			}
			config, err := o.read(roleBootstrap, contract.RefFrom(ref), machine.Namespace)
			if err != nil {
				return err
			} else if config == nil {
				continue
			}
			if files := nodefiles.In(config.Unstructured); nodefiles.Marked(files) {
				refusing.Running = append(refusing.Running, files)
			}
		}
		s.Refusing[part] = refusing
	}
	return nil
}
