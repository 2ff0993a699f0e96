// SPDX-License-Identifier: Apache-2.0

package v1beta1

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"github.com/flatcar/ignition/config/validate"
	"github.com/google/go-cmp/cmp"
	"github.com/vincent-petithory/dataurl"
	theirapi "sigs.k8s.io/cluster-api/api/bootstrap/kubeadm/v1beta2"
	"sigs.k8s.io/cluster-api/bootstrap/kubeadm/pkg/cloudinit"
	"sigs.k8s.io/cluster-api/bootstrap/kubeadm/pkg/ignition"
	"sigs.k8s.io/cluster-api/util/certs"
	"sigs.k8s.io/cluster-api/util/secret"

	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/test/ignitionconfigs"
)

// This comparison is here because this module links Cluster API's Go packages together with Slipway's.
func TestIgnitionMeansTheSame(t *testing.T) {
	const seeds = 500
	refused := 0
	for seed := range uint64(seeds) {
		in := ignitionconfigs.Generate(seed)
		ours, err := bootstrap.Render(in)
		theirs, _, theirErr := theirIgnition(t, in)
		if (err == nil) != (theirErr == nil) {
			t.Fatalf("seed %d: Slipway: %v; Cluster API: %v", seed, err, theirErr)
		}
		if err != nil {
			refused++
		} else if diff := cmp.Diff(ignitionMeaning(t, theirs), ignitionMeaning(t, ours.Data)); diff != "" {
			t.Fatalf("seed %d (-Cluster API +Slipway):\n%s", seed, diff)
		}
	}
	if refused == 0 || refused > seeds/3 {
		t.Errorf("both refuse %d of %d configurations", refused, seeds)
	}
}

func theirIgnition(t *testing.T, in bootstrap.Input) (data []byte, warnings string, err error) {
	var spec theirapi.KubeadmConfigSpec
	if text, err := json.Marshal(in.Spec); err != nil || json.Unmarshal(text, &spec) != nil {
		t.Fatalf("cannot convert %s: %v", text, err)
	}
	base := cloudinit.BaseUserData{
		AdditionalFiles: spec.Files, Users: spec.Users, NTP: &spec.NTP, DiskSetup: &spec.DiskSetup, Mounts: spec.Mounts,
		PreKubeadmCommands: spec.PreKubeadmCommands, PostKubeadmCommands: spec.PostKubeadmCommands,
	}
	if spec.Verbosity != nil {
		base.KubeadmVerbosity = fmt.Sprint("--v ", *spec.Verbosity)
	}
	pairs := secret.NewCertificatesForInitialControlPlane(&spec.ClusterConfiguration)
	for _, pair := range pairs {
		pair.KeyPair = &certs.KeyPair{Cert: []byte(pair.Purpose + " certificate\n"), Key: []byte(pair.Purpose + " key\n")}
	}
	const join = "kind: JoinConfiguration"
	switch in.Step {
	case bootstrap.Init:
		return ignition.NewInitControlPlane(&ignition.ControlPlaneInput{Ignition: &spec.Ignition, ControlPlaneInput: &cloudinit.ControlPlaneInput{
			BaseUserData: base, Certificates: pairs, ClusterConfiguration: "kind: ClusterConfiguration", InitConfiguration: "kind: InitConfiguration",
		}})
	case bootstrap.JoinControlPlane:
		return ignition.NewJoinControlPlane(&ignition.ControlPlaneJoinInput{Ignition: &spec.Ignition, ControlPlaneJoinInput: &cloudinit.ControlPlaneJoinInput{
			BaseUserData: base, Certificates: pairs, JoinConfiguration: join,
		}})
	}
	return ignition.NewNode(&ignition.NodeInput{Ignition: &spec.Ignition, NodeInput: &cloudinit.NodeInput{BaseUserData: base, JoinConfiguration: join}})
}

var (
	settingsComment = regexp.MustCompile(`#.*`)
	emptyLines      = regexp.MustCompile(` *\n+`)
	kubeadmOutline  = regexp.MustCompile(`(?m)^(---|kind: .*)$`)
)

// ignitionMeaning validates user data with Ignition's own code. It disregards comments and empty lines in generated texts, and the order
// of different paths. Of kubeadm's configuration it keeps the outline: the rest is the same in both formats, and kubeadm judges it.
func ignitionMeaning(t *testing.T, data []byte) v2.Config {
	var config v2.Config
	err := json.Unmarshal(data, &config)
	if report := validate.ValidateWithoutSource(reflect.ValueOf(config)); err != nil || report.IsFatal() {
		t.Fatalf("%v: %s", err, report)
	}
	settings := func(text string) string {
		return strings.TrimSpace(emptyLines.ReplaceAllString(settingsComment.ReplaceAllString(text, ""), "\n"))
	}
	for i, unit := range config.Systemd.Units {
		config.Systemd.Units[i].Contents = settings(unit.Contents)
	}
	for i, user := range config.Passwd.Users { // useradd gets them with commas
		config.Passwd.Users[i].Groups = []v2.Group{v2.Group(strings.ReplaceAll(fmt.Sprint(user.Groups), " ", ","))}
	}
	slices.SortStableFunc(config.Storage.Files, func(a, b v2.File) int { return strings.Compare(a.Path, b.Path) })
	for i := range config.Storage.Files {
		file := &config.Storage.Files[i]
		decoded, err := dataurl.DecodeString(file.Contents.Source)
		if err != nil {
			t.Fatal(err)
		}
		switch text := string(decoded.Data); file.Path {
		case "/etc/ntp.conf", "/etc/ssh/sshd_config":
			file.Contents.Source = settings(text)
		case "/etc/kubeadm.sh":
			file.Contents.Source = emptyLines.ReplaceAllString(text, "\n")
		case "/etc/kubeadm.yml":
			file.Contents.Source = fmt.Sprint(kubeadmOutline.FindAllString(text, -1))
		}
		if file.User == nil {
			file.User = &v2.NodeUser{Name: "root"}
		}
		if file.Group == nil {
			file.Group = &v2.NodeGroup{Name: "root"}
		}
	}
	return config
}
