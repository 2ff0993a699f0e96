// SPDX-License-Identifier: Apache-2.0

package plan

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// LossKind is the class of things that an action takes from a user.
type LossKind string

// The kinds of losses.
const (
	LossOfData    LossKind = "data"
	LossOfRelease LossKind = "release"
	LossOfAddon   LossKind = "add-on"
	LossOfAddress LossKind = "address"
	LossOfCluster LossKind = "cluster"
)

// Loss declares the effect of a deleting action. Package losses builds and judges it.
type Loss struct {
	Kind LossKind
	// Name is the add-on, the release or the address.
	Name string
	// Object and Owner have the guards and the consent. Owner may be nil.
	Object, Owner metav1.Object
}

var (
	// Nothing is the loss of an object that has no use any more, or that the controllers create again.
	Nothing = Loss{Kind: "nothing"}
	// Elsewhere marks one step of a deletion whose loss another action declares, such as the one behind the object's finalizer.
	Elsewhere = Loss{Kind: "elsewhere"}
)

// LossOf returns the zero value for an action that declares none.
func LossOf(action Action) Loss {
	switch action := action.(type) {
	case Delete:
		return action.Takes
	case Patch:
		return action.Takes
	case Operate:
		return action.Takes
	}
	return Loss{}
}

// Taking returns the action with a loss.
func (a Operate) Taking(loss Loss) Operate {
	a.Takes = loss
	return a
}
