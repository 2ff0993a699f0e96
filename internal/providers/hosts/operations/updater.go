// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// stageScript has the arguments id, the hash of the uploaded agent, and a command that it must have. It reads standard input. The
// installed one may be too old. /var may forbid programs.
const stageScript = `hold "$1"
rm -f "$dir"/incoming/programs-*
file=$dir/incoming/$2
if [ "$(sha256sum < "$file" | cut -c 1-64)" != "$2" ]; then rm -f "$file"; fail "the agent was damaged on its way, and is sent again"; fi
trap 'rm -f "$agent.next"' EXIT
rm -f "$agent.next" && cp "$file" "$agent.next" && chmod 0755 "$agent.next" || exit
"$agent.next" 2>&1 | grep -qw "${3:-stage}" || fail "the bundle is from an earlier version of Slipway; build it again with slipway image build --hosts"
"$agent.next" stage && rm -f "$file"`

// updater implements access.Updater.
type updater struct {
	client              *Client
	host                *hostsv1.Host
	version, providerID string
	nodeName            string
}

func (u updater) Metadata() cloudconfig.Metadata {
	system := u.host.Status.System
	return cloudconfig.Metadata{
		LocalHostname: system.Hostname, InstanceID: u.host.Spec.Claim.ID, Address: hosts.NodeAddress(system).Addr().String(), Platform: System,
	}
}

func (u updater) Adapt(steps []cloudconfig.Step) []cloudconfig.Step {
	adapted := cloudconfig.KeepNodeAddress(steps, u.Metadata().Address)
	// The update may replace the file with the Node's name, and machines of earlier versions lack it.
	adapted = cloudconfig.WithKubeletArgument(adapted, cloudconfig.KubeletArgument{Name: "hostname-override", Value: u.nodeName})
	return cloudconfig.WithProviderID(adapted, u.providerID)
}

func (u updater) CheckFiles(context.Context) error {
	if u.host.Spec.AllowFiles {
		return nil
	}
	return filesRefused(u.host.Namespace, u.host.Name)
}

func (u updater) HasPrograms(version, _ string) bool { return version == u.version }

func (u updater) Source(_ context.Context, version, _ string) string {
	bundle, _ := u.client.Bundle(version, u.host.Status.System.Architecture)
	return bundle.Agent.SHA256 + bundle.Node.SHA256
}

// GetsClients is false, because the host itself hands its clients over.
func (u updater) GetsClients(context.Context) (bool, error) { return false, nil }

func (u updater) Stage(ctx context.Context, staging access.Staging) (bool, error) {
	node, err := u.client.nodeOf(ctx, u.host)
	if err != nil {
		return false, err
	}
	claimID, architecture := u.host.Spec.Claim.ID, u.host.Status.System.Architecture
	needed := "stage"
	if staging.Spare { // the installed agent may be the damaged file
		needed = "installed"
	} else if _, err := record(ctx, node, claimID, changes{Paths: staging.Written}); err != nil || !staging.Programs && len(staging.Removed) == 0 {
		return err == nil, err
	}
	bundle, err := bundles.Find("", staging.Version, architecture)
	if err != nil {
		return false, fmt.Errorf("the controllers have no binaries of %[1]s for %[2]s hosts; run slipway image build --hosts --kubernetes-version %[1]s "+
			"--architecture %[2]s, and slipway pivot again if the cluster manages itself", staging.Version, architecture)
	}
	if done, err := u.send(ctx, node, describeBundle(bundle).Agent); !done {
		return false, err
	}
	var archive File
	var kept []keptPart
	if staging.Programs {
		if archive, kept, err = lacking(ctx, node, claimID, bundle); err != nil {
			return false, err
		}
		if done, err := u.send(ctx, node, archive, kept...); !done {
			return false, err
		}
	}
	request, _ := json.Marshal(map[string]any{ // plain values
		"agent": bundle.Agent.SHA256, "archive": archive.SHA256, "kept": kept, "originals": staging.Removed, "spare": staging.Spare,
	})
	_, err = run(ctx, node, "InstallationFailed", stageScript, bytes.NewReader(request), claimID, bundle.Agent.SHA256, needed)
	return err == nil, err
}

// send continues an upload for some seconds.
func (u updater) send(ctx context.Context, node cloudconfig.Node, file File, kept ...keptPart) (done bool, err error) {
	progress, err := u.client.Progress(ctx, u.host)
	if offset := progress.Received[file.SHA256]; err == nil && offset < file.Size {
		if err = upload(ctx, node, Upload{On: OnHost(plan.Ref{}, u.host), File: file, Offset: offset}, u.client.slice, kept...); err == nil {
			progress, err = u.client.Progress(ctx, u.host)
		}
	}
	return err == nil && progress.Received[file.SHA256] >= file.Size, err
}
