// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// diskScript prints the use of a node's folders, and the settings of its kubelet. It reads their files, because the kubelet may be stopped.
// The bar keeps the indentation of a line.
const diskScript = `if [ -e "$dir/done/install" ] && [ -e "$root/var/lib/kubelet/config.yaml" ]; then
  for path in /var/lib/kubelet /var/lib/containerd /var/lib/etcd ` + protocol.VolumeFolder + `; do
    [ ! -d "$root$path/" ] || echo "usage=$path" $(stat -c %d "$root$path/") $(stat -f -c '%S %b %f %a %c %d' "$root$path/")
  done
  for file in "$root/var/lib/kubelet/config.yaml" "$root"/etc/kubernetes/kubelet.conf.d/*.conf; do
    echo kubelet-config=next; sed 's/^/kubelet-config=|/' "$file"; echo
  done
  grep -h '^[^#]*--eviction-' "$root/var/lib/kubelet/kubeadm-flags.env" "$root/etc/default/kubelet" "$root"/etc/systemd/system/kubelet.service.d/*.conf |
    lines kubelet-flags grep -o -e '--eviction-[a-z]*[= ][^ ]*'
fi
`

var (
	defaultThresholds = map[string]string{"nodefs.available": "10%", "nodefs.inodesFree": "5%", "imagefs.available": "15%", "imagefs.inodesFree": "5%"}
	// signalsOf has the kubelet's name for the file system of a folder.
	signalsOf     = map[string]string{"/var/lib/kubelet": "nodefs", "/var/lib/containerd": "imagefs"}
	evictionFlag  = regexp.MustCompile(`--eviction-(hard|soft)[= ](\S*)`)
	flagThreshold = regexp.MustCompile(`([a-z]+\.\w+)<([\w.%]+)`)
)

// thresholdsOf returns the hard and the soft thresholds by signal. As in the kubelet, those of the main file replace the defaults, a
// drop-in adds to them, and flags replace all.
func thresholdsOf(r report) []map[string]string {
	hard, soft := maps.Clone(defaultThresholds), map[string]string{}
	var files []string
	for _, line := range r["kubelet-config"] {
		if text, isText := strings.CutPrefix(line, "|"); isText && len(files) > 0 {
			files[len(files)-1] += text + "\n"
		} else {
			files = append(files, "")
		}
	}
	for i, text := range files {
		var config struct {
			EvictionHard, EvictionSoft   map[string]string
			MergeDefaultEvictionSettings bool
		}
		_ = yaml.Unmarshal([]byte(text), &config) // the kubelet reports it
		if i == 0 && config.EvictionHard != nil && !config.MergeDefaultEvictionSettings {
			clear(hard)
		}
		maps.Copy(hard, config.EvictionHard)
		maps.Copy(soft, config.EvictionSoft)
	}
	byFlag, replaced := map[string]map[string]string{"hard": hard, "soft": soft}, map[string]bool{}
	for _, flag := range evictionFlag.FindAllStringSubmatch(strings.Join(r["kubelet-flags"], "\n"), -1) {
		if !replaced[flag[1]] {
			clear(byFlag[flag[1]])
			replaced[flag[1]] = true
		}
		for _, threshold := range flagThreshold.FindAllStringSubmatch(flag[2], -1) {
			byFlag[flag[1]][threshold[1]] = threshold[2]
		}
	}
	return []map[string]string{hard, soft}
}

// raise gives a stock a threshold, unless it has a higher one. For the kubelet, 100% is none.
func raise(stock *hosts.Stock, threshold string, capacity int64) {
	var amount int64
	if number, isShare := strings.CutSuffix(threshold, "%"); isShare {
		if percent, _ := strconv.ParseFloat(number, 64); percent < 100 {
			amount = int64(float64(capacity) * percent / 100)
		}
	} else if quantity, err := resource.ParseQuantity(threshold); err == nil {
		amount = quantity.Value()
	}
	if amount > stock.EvictsBelow {
		stock.EvictsBelow, stock.Threshold = amount, fmt.Sprintf("%.20s", threshold)
	}
}

// fileSystemsOf returns one entry for the folders on the same device.
func fileSystemsOf(r report) (list []hosts.FileSystem) {
	var devices []string
	thresholds := thresholdsOf(r)
	for _, line := range r.first("usage") {
		var folder, device string
		var size, blocks, unused, available, inodes, freeInodes int64
		if _, err := fmt.Sscan(line, &folder, &device, &size, &blocks, &unused, &available, &inodes, &freeInodes); err != nil {
			continue
		}
		if !slices.Contains(devices, device) {
			devices, list = append(devices, device), append(list, hosts.FileSystem{
				Space: hosts.Stock{Used: (blocks - unused) * size, Free: available * size}, Inodes: hosts.Stock{Used: inodes - freeInodes, Free: freeInodes},
			})
		}
		disk := &list[slices.Index(devices, device)]
		disk.Folders, disk.HasVolumes = append(disk.Folders, folder), disk.HasVolumes || folder == protocol.VolumeFolder
		for _, bySignal := range thresholds {
			raise(&disk.Space, bySignal[signalsOf[folder]+".available"], blocks*size)
			raise(&disk.Inodes, bySignal[signalsOf[folder]+".inodesFree"], inodes)
		}
	}
	return list
}

// addInstallation reads the output of protocol.InstalledScript and diskScript.
func addInstallation(facts *hosts.Facts, r report) {
	sorted := func(key string) []string { return slices.Sorted(slices.Values(r["installed-"+key])) }
	facts.Recorded, facts.FileSystems = r.has("recorded"), fileSystemsOf(r)
	facts.Damage.Missing, facts.Damage.Broken, facts.Damage.Edited = sorted("lost"), sorted("broken"), sorted("edited")
}
