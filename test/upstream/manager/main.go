// SPDX-License-Identifier: Apache-2.0

// Command manager is in the module that pins the manager of Cluster API. It is a runtime
// extension for tests, built on Cluster API's own server and types. It handles every hook, and appends
// the calls with effects to the file in its setting "log". The annotation test/block of a Cluster names a hook that blocks.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	"sigs.k8s.io/cluster-api/api/runtime/catalog"
	v1 "sigs.k8s.io/cluster-api/api/runtime/hooks/v1alpha1"
	"sigs.k8s.io/cluster-api/exp/runtime/server"
)

func main() {
	options := server.Options{Catalog: catalog.New()}
	flag.StringVar(&options.Host, "webhook-host", "127.0.0.1", "address of the hooks")
	flag.IntVar(&options.Port, "webhook-port", server.DefaultPort, "port of the hooks")
	flag.StringVar(&options.CertDir, "webhook-cert-dir", "", "folder with tls.crt and tls.key")
	flag.Parse()
	check(v1.AddToCatalog(options.Catalog))
	s, err := server.New(options)
	check(err)
	for _, handler := range []server.ExtensionHandler{
		lifecycle(v1.BeforeClusterCreate), lifecycle(v1.BeforeClusterUpgrade), lifecycle(v1.BeforeControlPlaneUpgrade),
		lifecycle(v1.AfterControlPlaneUpgrade), lifecycle(v1.BeforeWorkersUpgrade), lifecycle(v1.AfterWorkersUpgrade),
		lifecycle(v1.AfterClusterUpgrade), lifecycle(v1.BeforeClusterDelete), lifecycle(v1.AfterControlPlaneInitialized),
		handle(v1.DiscoverVariables, discoverVariables), handle(v1.GeneratePatches, generatePatches), handle(v1.ValidateTopology, validateTopology),
		handle(v1.GenerateUpgradePlan, generateUpgradePlan),
		handle(v1.CanUpdateMachine, canUpdateMachine), handle(v1.CanUpdateMachineSet, canUpdateMachineSet), handle(v1.UpdateMachine, updateMachine),
	} {
		check(s.AddExtensionHandler(handler))
	}
	check(s.Start(context.Background()))
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func encode(value any) []byte {
	raw, err := json.Marshal(value)
	check(err)
	return raw
}

func decode[T any](raw []byte) (value T) {
	check(json.Unmarshal(raw, &value))
	return value
}

// handle names a handler after its hook.
func handle[Request any, Response v1.ResponseObject](hook, answer func(Request, Response)) server.ExtensionHandler {
	return server.ExtensionHandler{
		Hook: hook, Name: strings.ToLower(catalog.HookName(hook)),
		HandlerFunc: func(_ context.Context, request Request, response Response) {
			response.SetStatus(v1.ResponseStatusSuccess)
			answer(request, response)
		},
	}
}

func record(request v1.RequestObject, values ...any) {
	file, err := os.OpenFile(request.GetSettings()["log"], os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	check(err)
	fmt.Fprintln(file, values...)
	check(file.Close())
}

func lifecycle[Request v1.RequestObject, Response v1.ResponseObject](hook func(Request, Response)) server.ExtensionHandler {
	return handle(hook, func(request Request, response Response) {
		name, raw := catalog.HookName(hook), encode(request)
		before, after := decode[v1.BeforeClusterUpgradeRequest](raw), decode[v1.AfterClusterUpgradeRequest](raw)
		if retry, ok := any(response).(v1.RetryResponseObject); ok && before.Cluster.Annotations["test/block"] == name {
			retry.SetRetryAfterSeconds(1)
			retry.SetMessage("the backup\a\nis running")
			return
		}
		record(request, name, before.Cluster.Name, before.FromKubernetesVersion, before.ToKubernetesVersion, after.KubernetesVersion,
			before.ControlPlaneUpgrades, before.WorkersUpgrades)
	})
}
