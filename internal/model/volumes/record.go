// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

const (
	// RecordAnnotation on a Machine lists the PersistentVolumes on its disk, as JSON. The controllers write it.
	RecordAnnotation = "slipway.dev/local-volumes"
	// ConsentAnnotation on a Machine names the PersistentVolumes that may be lost with it, separated by commas.
	ConsentAnnotation = "slipway.dev/discard-volumes"

	// Unread is the name in a consent for volumes that cannot be listed.
	Unread = "unread"
	// WholeDisk is the consent of a restore of etcd for all volumes of a lost Machine. Their claims stay, so that no Pod starts on an empty one.
	WholeDisk = "whole-disk"

	// maxRecorded keeps the record and the consent below the limit for annotations, even with the longest names.
	maxRecorded = 200
)

// Record has the volumes of a Machine.
type Record struct {
	// Host is the label kubernetes.io/hostname, which is still needed after a deletion of the Node.
	Host    string   `json:"host"`
	Volumes []Volume `json:"volumes"`
}

// Valid implements records.Record.
func (r Record) Valid() bool { return len(r.Volumes) > 0 }

// Encode returns the value of RecordAnnotation; empty without volumes. One entry replaces the end of a long list. Its name is a hash, so
// that a consent covers no later volume.
func Encode(host string, list []Volume) string {
	if len(list) == 0 {
		return ""
	}
	list = slices.SortedFunc(slices.Values(list), func(a, b Volume) int { return cmp.Or(cmp.Compare(a.Claim, b.Claim), cmp.Compare(a.Name, b.Name)) })
	if len(list) > maxRecorded {
		// Volumes of other provisioners must not displace the guarded ones.
		foreign := slices.DeleteFunc(slices.Clone(list), isOurs)
		list = append(slices.DeleteFunc(list, func(volume Volume) bool { return volume.Foreign }), foreign...)
		rest := list[maxRecorded:]
		sum := sha256.Sum256([]byte(Consent(rest)))
		list = append(list[:maxRecorded], Volume{Name: fmt.Sprintf("%d-more-%x", len(rest), sum[:8]), Foreign: !slices.ContainsFunc(rest, isOurs)})
	}
	return records.Encode(Record{Host: host, Volumes: list})
}

func isOurs(volume Volume) bool { return !volume.Foreign }

// RecordOf returns the record of a Machine. One that cannot be read holds the Machine until it is written again.
func RecordOf(machine *clusterv1.Machine) Record {
	text := machine.Annotations[RecordAnnotation]
	if text == "" {
		return Record{}
	}
	record, err := records.Decode[Record](text)
	if err != nil {
		return Record{Volumes: []Volume{{Name: Unread}}}
	}
	return record
}

// Guarded returns the volumes of Slipway's provisioner, with or without consent.
func Guarded(machine *clusterv1.Machine) []Volume {
	return slices.DeleteFunc(RecordOf(machine).Volumes, func(volume Volume) bool { return volume.Foreign })
}

// Consent returns the value of ConsentAnnotation for volumes.
func Consent(list []Volume) string {
	names := make([]string, len(list))
	for i, volume := range list {
		names[i] = volume.Name
	}
	return strings.Join(names, ",")
}

// Discards reports whether a user has consented to the loss of a volume.
func Discards(machine *clusterv1.Machine, volume string) bool {
	for name := range strings.SplitSeq(machine.Annotations[ConsentAnnotation], ",") {
		if strings.TrimSpace(name) == volume && volume != "" {
			return true
		}
	}
	return false
}

// AtRisk returns the volumes for which a Machine must not be deleted.
func AtRisk(machine *clusterv1.Machine) []Volume {
	if Discards(machine, WholeDisk) {
		return nil
	}
	return slices.DeleteFunc(Guarded(machine), func(volume Volume) bool { return Discards(machine, volume.Name) })
}

// Held reports whether the deletion of a Machine needs consent.
func Held(machine *clusterv1.Machine) bool { return len(AtRisk(machine)) > 0 }

// HasData reports whether a Machine has volumes of Slipway's provisioner.
func HasData(machine *clusterv1.Machine) bool { return len(Guarded(machine)) > 0 }

// Discarded reports whether a Machine has such volumes, and consent for all.
func Discarded(machine *clusterv1.Machine) bool { return HasData(machine) && !Held(machine) }

// The weights of Machines.
const (
	NoData = iota
	WithConsent
	Moving
	NoConsent
)

// Weight is lower for a Machine that is deleted earlier.
func Weight(machine *clusterv1.Machine) int {
	switch {
	case !HasData(machine):
		return NoData
	case !Held(machine):
		return WithConsent
	case Movable(machine):
		return Moving
	}
	return NoConsent
}
