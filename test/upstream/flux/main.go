// SPDX-License-Identifier: Apache-2.0

// Command flux applies its input as Flux does, to the namespace default of the kubeconfig that its argument names.
// Its tests let that library manage clusters in memory; run them with: make e2e-flux
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Args[1])
	must(err)
	c, err := client.New(config, client.Options{})
	objects, invalid := utils.ReadObjects(os.Stdin)
	must(errors.Join(err, invalid, normalize.UnstructuredList(objects)))
	for _, one := range objects {
		one.SetNamespace("default")
	}
	owner := ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}
	manager := ssa.NewResourceManager(c, polling.NewStatusPoller(c, c.RESTMapper(), polling.Options{}), owner)
	manager.SetOwnerLabels(objects, "clusters", "flux-system")
	result, err := manager.ApplyAllStaged(context.Background(), objects, ssa.DefaultApplyOptions())
	must(err)
	fmt.Println(result)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
