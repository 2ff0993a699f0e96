// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

const (
	// nodeDoesNotBootReason is used for known causes without a reason of their own.
	nodeDoesNotBootReason = "NodeDoesNotBoot"
	// defaultBootstrapTimeout is the default of spec.bootstrapTimeout.
	defaultBootstrapTimeout = 5 * time.Minute
)

// planNode bootstraps the node in the running container.
func planNode(s state) plan.Decision {
	if s.bootstrapped {
		if hook, needed := addHandoverHook(s); needed {
			return plan.Act("Marking", "", hook)
		}
		if decided, needed := copyAddonImages(s); needed {
			return decided
		}
		return plan.Converge(provisionedReason)
	}
	switch {
	case !s.Boot.OK() || !s.Boot.Value.Ready:
		return waitForBoot(s)
	case !s.Bootstrap.OK():
		return plan.Wait("WaitingForBootstrapState", s.Bootstrap.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	switch s.phase {
	case cloudconfig.Running:
		if s.Bootstrap.Value.KubeletError != "" {
			return plan.Block("KubeletRestarting", fmt.Sprintf("%s; correct the kubelet's arguments or the host; \"docker exec %s journalctl -u kubelet\" shows more",
				s.Bootstrap.Value, s.container.Name)).RecheckAt(s.Now.Add(progressRecheck))
		}
		// The bootstrap continues in the meantime.
		if decided, needed := copyAddonImages(s); needed {
			return decided
		}
		return plan.Wait("Bootstrapping", s.Bootstrap.Value.String()).RecheckAt(s.Now.Add(progressRecheck))
	case cloudconfig.Succeeded:
		return plan.Converge(provisionedReason)
	case cloudconfig.Failed:
		return plan.Block("BootstrapFailed", fmt.Sprintf("%s; delete Machine %s to replace it", s.Bootstrap.Value, s.Machine.Name))
	default:
		return startBootstrap(s)
	}
}

// waitForBoot waits for a node to boot. After a grace period it shows the diagnosis.
func waitForBoot(s state) plan.Decision {
	progress, recheck := s.Boot.Value.String(), progressRecheck
	if !s.Boot.OK() {
		progress, recheck = s.Boot.Err, engineRecheck
	}
	switch diagnosis := s.Diagnosis.Value; {
	case diagnosis.Cause != "":
		return plan.Block(cmp.Or(diagnosis.Reason, nodeDoesNotBootReason), fmt.Sprintf("the node does not boot: %s; if that does not help, delete Machine %s to replace it",
			diagnosis.Cause, s.Machine.Name)).RecheckAt(s.Now.Add(bootRecheck))
	case diagnosis.LastLine != "":
		progress = fmt.Sprintf("%s; its console ends with %q; \"docker logs %s\" shows more", progress, diagnosis.LastLine, s.container.Name)
		recheck = bootRecheck
	}
	return plan.Wait("WaitingForBoot", progress).RecheckAt(s.Now.Add(recheck))
}

// startBootstrap loads the images that the node needs and starts its bootstrap.
func startBootstrap(s state) plan.Decision {
	if !s.NetworkImage.OK() {
		return plan.Wait(infrav1.WaitingForPreloadedImagesReason, s.NetworkImage.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	if missing := missingImages(s); len(missing) > 0 {
		return loadImages(s, missing)
	}
	secret := hosts.BootstrapSecret(s.Machine, s.DockerMachine)
	if secret == "" {
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, fmt.Sprintf("the bootstrap data of Machine %s does not exist yet", s.Machine.Name))
	}
	if s.WaitForLoadBalancer {
		return plan.Wait("WaitingForLoadBalancer", fmt.Sprintf("the load balancer has not started yet; see the %s of Cluster %s",
			s.Kinds.ClusterGVK().Kind, s.Cluster.Name)).RecheckAt(s.Now.Add(loadBalancerRecheck))
	}
	if peer := s.Peer; peer != nil && (s.LastFailure == nil || s.LastFailure.Count < maxCopyAttempts) {
		return addons.LoadImages(operate(
			operations.CopyImages{ManagementID: s.id, Ref: s.target, From: peer.Machine, To: s.key, Images: peer.MissingImages.Value},
			"the node's image does not contain the cluster's add-ons"))
	}
	timeout := defaultBootstrapTimeout
	if set := s.DockerMachine.Spec.BootstrapTimeout; set != nil && set.Duration > 0 {
		timeout = set.Duration
	}
	return plan.Act("Bootstrapping", "", operate(operations.StartBootstrap{
		ManagementID: s.id, Ref: s.target, Machine: s.key, Secret: secret, ProviderID: s.ProviderID, InstanceID: s.uid, Timeout: timeout,
	}, "the node has booted and its bootstrap data exists"))
}

func loadImages(s state, missing []string) plan.Decision {
	if !s.LoadedImages.OK() {
		return plan.Wait(infrav1.WaitingForPreloadedImagesReason, s.LoadedImages.Err).RecheckAt(s.Now.Add(engineRecheck))
	}
	var reasons []string
	preloaded := func(image string) bool { return slices.Contains(s.DockerMachine.Spec.PreLoadImages, image) }
	if slices.ContainsFunc(missing, preloaded) {
		reasons = append(reasons, s.Kinds.FieldPath("preLoadImages")+" names them")
	}
	if network := s.NetworkImage.Value; slices.Contains(missing, network) && !preloaded(network) || slices.Contains(missing, s.PoliciesImage) {
		reasons = append(reasons, "the node's image does not contain the default pod network")
	}
	if slices.Contains(missing, s.ControllersImage) {
		reasons = append(reasons, "the controllers may run on this node")
	}
	load := operations.LoadImages{ManagementID: s.id, Ref: s.target, Machine: s.key, Images: missing}
	return addons.LoadImages(operate(load, strings.Join(reasons, ", and ")))
}

// desiredImages returns the images that a node needs before its bootstrap.
func desiredImages(s Snapshot) []string {
	images := slices.Clone(s.DockerMachine.Spec.PreLoadImages)
	for _, image := range []string{s.NetworkImage.Value, s.PoliciesImage, s.ControllersImage} {
		if image != "" && !slices.Contains(images, image) {
			images = append(images, image)
		}
	}
	return images
}

// missingImages returns the desired images that the node does not have.
func missingImages(s state) []string {
	return slices.DeleteFunc(desiredImages(s.Snapshot), func(image string) bool {
		full, err := containers.FullImageName(image)
		return err == nil && slices.Contains(s.LoadedImages.Value, full)
	})
}

// validateImages returns an error for invalid names in spec.preLoadImages.
func validateImages(machine *infrav1.DockerMachine) error {
	var invalid []string
	for _, image := range machine.Spec.PreLoadImages {
		if _, err := containers.FullImageName(image); err != nil {
			invalid = append(invalid, err.Error())
		}
	}
	if len(invalid) == 0 {
		return nil
	}
	return errors.New(strings.Join(invalid, "; "))
}
