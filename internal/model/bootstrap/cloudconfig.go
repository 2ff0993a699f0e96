// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// dataParts has the parts of both formats: resolved files and users, and the rest of the user's spec.
type dataParts struct {
	spec    bootstrapv1.KubeadmConfigSpec
	files   []file
	users   []bootstrapv1.User // with passwords
	kubeadm string
}

// cloudConfig writes the sections in a fixed order, without empty ones.
func (c dataParts) cloudConfig() (string, error) {
	var out strings.Builder
	out.WriteString("## template: jinja\n#cloud-config\n")
	section := func(name string, items ...string) {
		if len(items) == 0 {
			return
		}
		out.WriteString("\n" + name + ":\n")
		for _, item := range items {
			out.WriteString(escapeJinja(item))
		}
	}
	section("bootcmd", listItems(withHome(c.spec.BootCommands))...)
	files := make([]string, 0, len(c.files))
	for _, f := range c.files {
		files = append(files, f.yaml())
	}
	section("write_files", files...)
	commands := slices.Concat(c.spec.PreKubeadmCommands, []string{c.kubeadm}, c.spec.PostKubeadmCommands)
	if len(commands) > 1 {
		commands = withHome(commands)
	}
	section("runcmd", listItems(slices.Concat(fileCommands(c.files), commands))...)
	section("ntp", ntpFields(c.spec.NTP)...)
	users := make([]string, 0, len(c.users))
	for _, user := range c.users {
		users = append(users, userItem(user))
	}
	section("users", users...)
	disks, err := diskFields(c.spec.DiskSetup.Partitions)
	if err != nil {
		return "", err
	}
	section("disk_setup", disks...)
	filesystems := make([]string, 0, len(c.spec.DiskSetup.Filesystems))
	for _, filesystem := range c.spec.DiskSetup.Filesystems {
		filesystems = append(filesystems, filesystemItem(filesystem))
	}
	section("fs_setup", filesystems...)
	mounts := make([]string, 0, len(c.spec.Mounts))
	for _, mount := range c.spec.Mounts {
		mounts = append(mounts, mountItem(mount))
	}
	section("mounts", mounts...)
	return out.String(), nil
}

// withHome precedes the user's commands by one that sets HOME, which many programs need and cloud-init's services lack.
func withHome(commands []string) []string {
	if len(commands) == 0 {
		return nil
	}
	return slices.Concat([]string{"export HOME=${HOME:-/root}"}, commands)
}

// listItems encodes strings as items of a list, indented by two spaces.
func listItems(values []string) []string {
	items := make([]string, 0, len(values))
	for _, value := range values {
		items = append(items, "  - "+encodeYAMLString(value, 2)+"\n")
	}
	return items
}

// yamlFields collects the "key: value" lines of a mapping in a list, indented by two spaces. The first line has
// the dash.
type yamlFields struct{ lines []string }

func (f *yamlFields) addRaw(key, value string) {
	lead := "    "
	if len(f.lines) == 0 {
		lead = "  - "
	}
	f.lines = append(f.lines, lead+key+": "+value+"\n")
}

// addString omits empty strings.
func (f *yamlFields) addString(key, value string) {
	if value != "" {
		f.addRaw(key, encodeYAMLString(value, 4))
	}
}

// addBool omits nil.
func (f *yamlFields) addBool(key string, value *bool) {
	if value != nil {
		f.addRaw(key, strconv.FormatBool(*value))
	}
}

// addList omits empty lists. Each string has its own line, because quotes would break a Jinja expression with a
// "string" in it.
func (f *yamlFields) addList(key string, values []string) {
	if len(values) == 0 {
		return
	}
	f.lines = append(f.lines, "    "+key+":\n")
	for _, value := range values {
		f.lines = append(f.lines, "      - "+encodeYAMLString(value, 6)+"\n")
	}
}

func (f *yamlFields) String() string { return strings.Join(f.lines, "") }

// mountItem encodes a list in a list.
func mountItem(mount []string) string {
	if len(mount) == 0 {
		return "  - []\n"
	}
	var out strings.Builder
	lead := "  - - "
	for _, field := range mount {
		out.WriteString(lead + encodeYAMLString(field, 4) + "\n")
		lead = "    - "
	}
	return out.String()
}

// yaml returns the entry of write_files. Text with braces and without Jinja expressions is base64-encoded, so
// it does not depend on how the user data is rendered (see the package comment).
func (f file) yaml() string {
	encoding, content := f.encoding, f.content
	if encoding == "" && indexJinjaTag(content) >= 0 && !usesJinja(content) {
		encoding, content = bootstrapv1.Base64, base64.StdEncoding.EncodeToString([]byte(content))
	}
	var out yamlFields
	out.addString("path", f.path)
	if !f.hasNumericOwner() {
		out.addString("owner", f.owner)
	}
	out.addString("permissions", f.permissions)
	out.addString("encoding", string(encoding))
	if f.append {
		out.addRaw("append", "true")
	}
	if f.deferred {
		out.addRaw("defer", "true")
	}
	out.addRaw("content", encodeYAMLString(content, 4))
	return out.String()
}

func ntpFields(ntp bootstrapv1.NTP) []string {
	var out []string
	if ntp.Enabled != nil {
		out = append(out, "  enabled: "+strconv.FormatBool(*ntp.Enabled)+"\n")
	}
	if len(ntp.Servers) > 0 {
		out = append(out, "  servers:\n")
		for _, server := range ntp.Servers {
			out = append(out, "    - "+encodeYAMLString(server, 4)+"\n")
		}
	}
	return out
}

// resolveUsers returns spec.users with the passwords from their Secrets.
func resolveUsers(in Input) ([]bootstrapv1.User, error) {
	out := slices.Clone(in.Spec.Users)
	for i, user := range out {
		if user.Name == "" {
			return nil, fmt.Errorf("spec.users[%d].name: it is missing", i)
		}
		reference := user.PasswdFrom.Secret
		if reference.Name == "" && reference.Key == "" {
			continue
		}
		if user.Passwd != "" {
			return nil, fmt.Errorf("spec.users[%d]: passwd and passwdFrom exclude each other; remove one", i)
		}
		key := SecretKey{reference.Name, reference.Key}
		password, found := in.Secrets[key]
		if !found {
			return nil, fmt.Errorf("spec.users[%d].passwdFrom.secret: Secret %s has no key %q, or does not exist; create it in the namespace of this object", i, key.Name, key.Key)
		}
		// Files written by echo end with a line feed, which is never part of a password hash.
		out[i].Passwd = strings.TrimRight(string(password), "\r\n")
	}
	return out, nil
}

// expired is the earliest date that disables an account. A later one would depend on the machine's clock.
const expired = "1970-01-02"

// userItem returns the entry of users. cloud-init has no field for inactive accounts (its own "inactive" is a number of days), creates
// a primary group only for users with groups, and ignores "passwd" if the user exists.
func userItem(user bootstrapv1.User) string {
	var out yamlFields
	out.addString("name", user.Name)
	out.addString("gecos", user.Gecos)
	out.addString("groups", cmp.Or(user.Groups, user.PrimaryGroup))
	out.addString("homedir", user.HomeDir)
	if user.Inactive != nil && *user.Inactive {
		out.addString("expiredate", expired)
	}
	out.addBool("lock_passwd", user.LockPassword)
	out.addString("hashed_passwd", user.Passwd)
	out.addString("primary_group", user.PrimaryGroup)
	out.addString("shell", user.Shell)
	out.addString("sudo", user.Sudo)
	out.addList("ssh_authorized_keys", user.SSHAuthorizedKeys)
	return out.String()
}

// partitionTypes are cloud-init's codes for MBR; it pads them to four digits for GPT.
var partitionTypes = map[string]string{
	"Linux": "83", "LinuxSwap": "82", "LinuxRAID": "fd", "LVM": "8e", "Fat32": "0c", "NTFS": "07", "LinuxExtended": "85",
}

var decimalPattern = regexp.MustCompile(`^[1-9][0-9]?$`)

// diskFields returns the entries of disk_setup, a mapping from device to layout. So each device may occur once.
func diskFields(partitions []bootstrapv1.Partition) ([]string, error) {
	var out []string
	taken := map[string]int{}
	for i, partition := range partitions {
		field := fmt.Sprintf("spec.diskSetup.partitions[%d]", i)
		if earlier, found := taken[partition.Device]; found {
			return nil, fmt.Errorf("%[1]s.device: partitions[%[3]d] already sets up %[2]s; join the two", field, partition.Device, earlier)
		}
		taken[partition.Device] = i
		lines := "  " + quoteYAML(partition.Device) + ":\n"
		if partition.TableType != "" {
			lines += "    table_type: " + quoteYAML(partition.TableType) + "\n"
		}
		switch {
		case partition.Layout != nil && len(partition.DiskLayout) > 0:
			return nil, fmt.Errorf("%s: layout and diskLayout exclude each other; remove one", field)
		case partition.Layout != nil:
			lines += "    layout: " + strconv.FormatBool(*partition.Layout) + "\n"
		case len(partition.DiskLayout) > 0:
			layout, err := diskLayout(field, partition)
			if err != nil {
				return nil, err
			}
			lines += "    layout: " + layout + "\n"
		}
		if partition.Overwrite != nil {
			lines += "    overwrite: " + strconv.FormatBool(*partition.Overwrite) + "\n"
		}
		out = append(out, lines)
	}
	return out, nil
}

// diskLayout returns a list of shares of the disk in percent, each alone or in a pair with the partition type.
func diskLayout(field string, partition bootstrapv1.Partition) (string, error) {
	var items []string
	total := int32(0)
	for i, part := range partition.DiskLayout {
		where := fmt.Sprintf("%s.diskLayout[%d]", field, i)
		total += part.Percentage
		if part.Percentage < 1 || total > 100 {
			return "", fmt.Errorf("%s.percentage: %d makes the total %d percent; each part must be at least 1 and the total at most 100", where, part.Percentage, total)
		}
		share := strconv.Itoa(int(part.Percentage))
		if part.PartitionType == "" {
			items = append(items, share)
			continue
		}
		code, isName := partitionTypes[part.PartitionType]
		switch {
		case !isName && partition.TableType != "gpt":
			return "", fmt.Errorf("%s.partitionType: %q is not the name of a type, and only gpt supports identifiers; set tableType to gpt or use a name such as Linux", where, part.PartitionType)
		case !isName:
			code = part.PartitionType
		case part.PartitionType == "LinuxExtended" && partition.TableType == "gpt":
			return "", fmt.Errorf("%s.partitionType: gpt has no extended partitions; use Linux, or set tableType to mbr", where)
		}
		if !decimalPattern.MatchString(code) { // the schema of cloud-init accepts numbers only, its program also strings
			code = quoteYAML(code)
		}
		items = append(items, "["+share+", "+code+"]")
	}
	return "[" + strings.Join(items, ", ") + "]", nil
}

func filesystemItem(filesystem bootstrapv1.Filesystem) string {
	var out yamlFields
	out.addString("device", filesystem.Device)
	out.addString("filesystem", filesystem.Filesystem)
	out.addString("label", filesystem.Label)
	out.addString("partition", filesystem.Partition)
	out.addBool("overwrite", filesystem.Overwrite)
	out.addString("replace_fs", filesystem.ReplaceFS)
	out.addList("extra_opts", filesystem.ExtraOpts)
	return out.String()
}
