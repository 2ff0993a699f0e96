// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	lua "github.com/yuin/gopher-lua"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// expectArgoHealth runs the shipped check in Argo CD's interpreter. Both tools must agree at each moment.
func (r *repository) expectArgoHealth() {
	r.Helper()
	for _, one := range r.applied {
		if !slices.Contains([]string{"Cluster", "ClusterClass", "ClusterSettings", "KubeadmControlPlane", "MachineDeployment", "MachinePool"}, one.GetKind()) {
			continue
		}
		live, state := one.DeepCopy(), lua.NewState()
		r.must(r.Client().Get(r.Context(), client.ObjectKeyFromObject(one), live))
		state.SetGlobal("obj", toLua(state, live.Object))
		flux, err := status.Compute(live)
		r.must(err, state.DoFile("../../../examples/argocd/health.lua"))
		if argo := state.GetField(state.Get(-1), "status").String(); (argo == "Healthy") != (flux.Status == status.CurrentStatus) {
			r.Errorf("%s is %s for Argo CD, and %v for Flux", one.GetKind(), argo, flux)
		}
		state.Close()
	}
}

func toLua(state *lua.LState, value any) lua.LValue {
	table := state.NewTable()
	switch value := value.(type) {
	case map[string]any:
		for key, inner := range value {
			table.RawSetString(key, toLua(state, inner))
		}
	case []any:
		for _, inner := range value {
			table.Append(toLua(state, inner))
		}
	case int64:
		return lua.LNumber(value)
	default:
		return lua.LString(fmt.Sprint(value))
	}
	return table
}
