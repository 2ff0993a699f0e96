// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
	"github.com/slipway-project/slipway/internal/system/shell"
)

var unitFileName = regexp.MustCompile(`^[\w:.\\@-]+\.[a-z]+$`)

// enableUnits is followed by a call for each unit. As at a boot, a unit that is missing or has no section Install does not start.
const enableUnits = `wanted=
enable_unit() {
  systemctl enable --quiet --no-reload -- "$1" || printf '%s\n' "unit $1: the node image lacks it" >> ` + StateDirectory + `/skipped
  case $1 in *@.*) return ;; esac
  [ "$(systemctl is-enabled -- "$1" 2>/dev/null)" != enabled ] || wanted="$wanted $1"
}
systemctl daemon-reload
`

// runKubeadmUnit starts all units in one transaction, so that their order applies. kubeadm's unit shares the output and the time limit of
// the run. It is not enabled, because a bootstrap is never repeated.
const runKubeadmUnit = `folder=/run/systemd/system/` + ignition.KubeadmUnit + `.d
mkdir -p $folder
cat > $folder/00-slipway.conf <<UNIT
[Unit]
Wants=$wanted
BindsTo=` + unitName + `
[Service]
StandardOutput=append:` + StateDirectory + `/output
UNIT
systemctl daemon-reload
systemctl start ` + ignition.KubeadmUnit + `
rm $folder/00-slipway.conf
systemctl daemon-reload
[ -e ` + SentinelPath + ` ] || { echo "slipway: ` + ignition.KubeadmUnit + ` has not run kubeadm; check its drop-ins"; exit 1; }
`

// unitSteps writes and starts the units. Ignition acts before systemd starts, so services that run already restart with their new settings.
func unitSteps(config ignition.Config) (steps []Step, err error) {
	var script strings.Builder
	start := Setup{What: "start the units", Starts: true, Script: "systemctl daemon-reload\n[ -z \"$wanted\" ] || systemctl start -- $wanted\n"}
	if slices.ContainsFunc(config.Storage.Files, func(file ignition.Node) bool {
		return strings.HasPrefix(file.Path, "/etc/containerd/") || strings.HasPrefix(file.Path, ignition.UnitFolder+"/containerd.service")
	}) {
		script.WriteString("systemctl try-restart containerd.service\n")
	}
	for i, unit := range config.Systemd.Units {
		if !unitFileName.MatchString(unit.Name) {
			return nil, fmt.Errorf("systemd.units[%d] has an invalid name", i)
		}
		if why := unsupportedUnit(unit.Name); why != "" {
			steps = append(steps, Skipped{What: "unit " + unit.Name, Why: why})
			continue
		}
		files, name := ignition.UnitFiles(unit), shell.Literal(unit.Name)
		for _, file := range files {
			steps = append(steps, WriteFile{Path: file.Name, Mode: 0o644, Content: []byte(file.Contents)})
		}
		stop := "systemctl stop -- " + name + " 2>/dev/null || true\n"
		switch {
		case unit.Mask:
			script.WriteString(stop + shellLine("ln", "-sfT", "/dev/null", path.Join(ignition.UnitFolder, unit.Name)))
		case unit.Enabled != nil && !*unit.Enabled:
			script.WriteString(stop + "systemctl disable --no-reload -- " + name + " 2>/dev/null || true\n")
		case unit.Enabled != nil && unit.Name != ignition.KubeadmUnit:
			script.WriteString("enable_unit " + name + "\n")
		}
		if unit.Name == ignition.KubeadmUnit {
			start.What, start.Script = "run "+unit.Name, runKubeadmUnit
		} else if len(files) > 0 && path.Ext(unit.Name) == ".service" {
			fmt.Fprintf(&script, "if systemctl is-active --quiet -- %[1]s 2>/dev/null; then systemctl restart -- %[1]s; fi\n", name)
		}
	}
	start.Script = enableUnits + script.String() + start.Script
	return append(steps, start), nil
}

// unsupportedUnit returns the reason to skip a unit that would act on the devices or the clock of the host.
func unsupportedUnit(name string) string {
	switch kind := path.Ext(name); {
	case kind == ".mount" || kind == ".automount":
		return unsupportedSections["mounts"]
	case kind == ".swap":
		return unsupportedSections["swap"]
	case name == ignition.TimeUnit:
		return unsupportedSections["ntp"]
	}
	return ""
}
