// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// fileItem is an item of write_files. Permissions is a node because YAML parses an unquoted 0640 as a number.
type fileItem struct {
	Path        string    `yaml:"path"`
	Owner       string    `yaml:"owner"`
	Permissions yaml.Node `yaml:"permissions"`
	Encoding    string    `yaml:"encoding"`
	Content     string    `yaml:"content"`
	Append      bool      `yaml:"append"`
	Defer       bool      `yaml:"defer"`
}

var fileFields = []string{"path", "owner", "permissions", "encoding", "content", "append", "defer"}

func parseFiles(node *yaml.Node) (now, later []Step, err error) {
	list, err := listItems(sectionFiles, node)
	if err != nil {
		return nil, nil, err
	}
	left := maxContent
	for i, item := range list {
		origin := fmt.Sprintf("%s[%d]", sectionFiles, i)
		if unknown := unknownFields(item, fileFields); len(unknown) > 0 {
			return nil, nil, fmt.Errorf("cloud-config line %d: %s: %s is not supported: set content instead", item.Line, origin, strings.Join(unknown, ", "))
		}
		var file fileItem
		if err := item.Decode(&file); err != nil {
			return nil, nil, fmt.Errorf("cloud-config line %d: %s: %s", item.Line, origin, foreign.YAMLWithoutValues(err))
		}
		step, err := file.step(&left)
		if err != nil {
			return nil, nil, fmt.Errorf("cloud-config line %d: %s: %w", item.Line, origin, err)
		}
		if file.Defer {
			later = append(later, step)
		} else {
			now = append(now, step)
		}
	}
	return now, later, nil
}

// step converts the item. left is the number of bytes left for all files, which it reduces.
func (f fileItem) step(left *int) (Step, error) {
	if !path.IsAbs(f.Path) || strings.ContainsAny(f.Path, "\x00\n") {
		return nil, fmt.Errorf("path %q is not an absolute path", f.Path)
	}
	if strings.HasSuffix(f.Path, "/") {
		return nil, fmt.Errorf("path %q names a directory", f.Path)
	}
	if strings.ContainsAny(f.Owner, " \t\n") || strings.HasPrefix(f.Owner, "-") {
		return nil, fmt.Errorf("owner %q is not user or user:group", f.Owner)
	}
	mode, err := parsePermissions(f.Permissions)
	if err != nil {
		return nil, err
	}
	content, err := decodeContent(f.Encoding, f.Content, *left)
	if err != nil {
		return nil, fmt.Errorf("content of %s: %w", f.Path, err)
	}
	*left -= len(content)
	return WriteFile{Path: path.Clean(f.Path), Owner: f.Owner, Mode: mode, Content: content, Append: f.Append}, nil
}

// parsePermissions accepts "0640", 0640 (an octal number in YAML) and "640". The default is 0644.
func parsePermissions(node yaml.Node) (uint32, error) {
	if node.Kind == 0 || node.Tag == "!!null" || node.Value == "" {
		return 0o644, nil
	}
	base := 8
	if node.Tag == "!!int" && !strings.HasPrefix(node.Value, "0") {
		base = 10 // like cloud-init, use a number that is not octal in YAML as it is
	}
	mode, err := strconv.ParseUint(strings.TrimPrefix(node.Value, "0o"), base, 32)
	if err != nil || mode > 0o7777 {
		return 0, fmt.Errorf("permissions %q are not an octal number like \"0640\"", node.Value)
	}
	return uint32(mode), nil
}

// decodeContent supports cloud-init's encodings with all their aliases. left limits the result's size.
func decodeContent(encoding, content string, left int) ([]byte, error) {
	tooMuch := fmt.Errorf("the files exceed %d MiB in total", maxContent>>20)
	if len(content) > maxContent {
		return nil, tooMuch
	}
	raw := []byte(content)
	var unpack, decode bool
	switch strings.ToLower(strings.TrimSpace(encoding)) {
	case "", "text/plain", "plain":
	case "b64", "base64":
		decode = true
	case "gz", "gzip":
		unpack = true
	case "gz+b64", "gz+base64", "gzip+b64", "gzip+base64":
		decode, unpack = true, true
	default:
		return nil, fmt.Errorf("encoding %q is not one of base64, gzip, gzip+base64", encoding)
	}
	if decode {
		clean := strings.Join(strings.Fields(content), "")
		var err error
		if raw, err = base64.StdEncoding.DecodeString(clean); err != nil {
			return nil, fmt.Errorf("it is not base64: %w", err)
		}
	}
	if !unpack {
		if len(raw) > left {
			return nil, tooMuch
		}
		return raw, nil
	}
	reader, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		return nil, fmt.Errorf("it is not gzip: %w", err)
	}
	plain, err := io.ReadAll(io.LimitReader(reader, int64(left)+1))
	if err != nil {
		return nil, fmt.Errorf("it is not gzip: %w", err)
	}
	if len(plain) > left {
		return nil, tooMuch
	}
	return plain, nil
}

// Writes reports whether some step writes the file with this path.
func Writes(steps []Step, path string) bool {
	return slices.ContainsFunc(steps, func(step Step) bool {
		file, ok := step.(WriteFile)
		return ok && file.Path == path
	})
}
