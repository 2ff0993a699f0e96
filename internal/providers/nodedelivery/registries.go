// SPDX-License-Identifier: Apache-2.0

package nodedelivery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// registriesPrologue restarts containerd without stopping containers. It only warns of a plugin that refuses its settings, so ctr is asked.
// The files have no entries in the record of a host while they change.
const registriesPrologue = protocol.NoteScript + `umask 077
folder=` + registries.Folder + ` dropin=/etc/containerd/conf.d/slipway-registries.toml
exec 7</etc/containerd; flock -w 60 7 || fail "another change of the registry settings does not end"
installed forget "$folder" "$dropin"
restart() {
  systemctl reset-failed containerd; systemctl restart containerd && ! ctr plugins list | grep -q 'cri.* error'
}
`

// setScript reads lines with a path and its content in base64, which only builtins of the shell see. The file "active" is the drop-in with
// which containerd has started, so a run after an interruption still restarts it. containerd's messages may quote a password, and are dropped.
// The config.toml of earlier versions gets imports, and keeps its time, by which updates in place recognize an unedited file.
// Unchanged settings are checked too, because a bootstrap or an update in place may have written the user's own config.toml since.
const setScript = registriesPrologue + `mkdir -p "$folder"; mkdir -p -m 755 "${dropin%/*}"
trap 'for old in "$folder"/files.*; do [ "$old" -ef "$folder/current" ] || rm -rf "$old"; done; installed note "$folder" "$dropin"' EXIT
new=$(mktemp -d "$folder/files.XXXXXX")
while read -r name content && [ "$name" != end ]; do
  file=$new/$name; mkdir -p "${file%/*}"
  base64 -d >"$file" <<END
$content
END
  sync "$file" "${file%/*}"
done
[ "$name" = end ] || fail "the settings were cut off"
put() { cp "$1" "$2.new" && sync "$2.new" && mv "$2.new" "$2" && sync "${2%/*}"; }
same() { [ -e "$2" ] && [ "$(cat "$1")" = "$(cat "$2")" ]; }
undo() { if [ -e "$folder/active" ]; then put "$folder/active" "$dropin"; else rm -f "$dropin"; fi; }
sync "$new"; ln -sfn "${new##*/}" "$folder/next"; mv -T "$folder/next" "$folder/current"; sync "$folder"
wanted=$new/` + registries.DropIn + `
config=/etc/containerd/config.toml
if ! grep -q '^[[:space:]]*imports[[:space:]]*=' "$config"; then
  rm -f "$dropin" "$folder/active"; cp -p "$config" "$config.new"; sed -i '1i imports = ["/etc/containerd/conf.d/*.toml"]' "$config.new"
  touch -r "$config" "$config.new"; sync "$config.new"; mv "$config.new" "$config"; sync /etc/containerd
fi
changed=
same "$wanted" "$dropin" && same "$wanted" "$folder/active" || { changed=yes; put "$wanted" "$dropin"; }
case $(containerd config dump 2>/dev/null) in
*.registry.mirrors.*) undo; fail "containerd's configuration has registry.mirrors, which excludes these settings; move the mirrors into them" ;;
*"$folder/current"*) ;;
*) undo; fail "containerd does not use $dropin; its config.toml must have version 3 or later and import that folder, and no later file may set config_path" ;;
esac
[ -n "$changed" ] || exit 0
restart || { undo; restart || true; fail "containerd does not start with these settings; see journalctl -u containerd"; }
put "$wanted" "$folder/active"`

// unsetScript removes the folder last, as the sign of remaining work.
const unsetScript = `[ -e ` + registries.Folder + ` ] || exit 0
` + registriesPrologue + `rm -f "$dropin" "$dropin.new"
restart || fail "containerd does not start; see journalctl -u containerd"
rm -rf "$folder"; sync /etc/containerd "${dropin%/*}"`

// setRegistries leaves the node as it is while the annotation or its Secret is invalid.
func (o Operator) setRegistries(ctx context.Context, cluster *clusterv1.Cluster, on access.Node) error {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	setting := effective.Of(cluster).RegistriesSecret
	name, err := setting.Value, setting.Err
	if err != nil {
		return withReason(delivery.RegistriesNotSetReason, err)
	}
	if name == "" {
		return withReason(delivery.RegistriesNotSetReason, run(ctx, on, unsetScript, nil, io.Discard))
	}
	secret := &corev1.Secret{}
	unread := o.Objects.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: name}, secret)
	file, invalid := registries.FromSecret(secret)
	if err := cmp.Or(unread, invalid); err != nil {
		advice := "run " + shell.Command("slipway registries set FILE --cluster %s -n %s", cluster.Name, cluster.Namespace) + ", or slipway registries unset"
		if !setting.Annotated {
			advice = fmt.Sprintf("apply a Secret %s with a valid %s, or correct %s in %s", name, registries.Key, effective.Registries, setting.Source)
		}
		return withReason(delivery.RegistriesNotSetReason, fmt.Errorf("read the registry settings: %w; %s", err, advice))
	}
	var input bytes.Buffer
	for name, content := range file.Files() {
		fmt.Fprintln(&input, name, base64.StdEncoding.EncodeToString([]byte(content)))
	}
	input.WriteString("end\n")
	return withReason(delivery.RegistriesNotSetReason, run(ctx, on, setScript, &input, io.Discard))
}
