// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"regexp"
	"strings"
)

// instanceDataPattern matches an expression with cloud-init's instance data at the start of a text. The names
// are the roots that cloud-init defines (docs, "Instance metadata"): ds, v1 and others, and the keys of v1,
// which also exist without "v1.".
var instanceDataPattern = regexp.MustCompile(`^\{\{[-+]?\s*(?:ds|v1|base64_encoded_keys|merged_cfg|merged_system_cfg|sensitive_keys|sys_info|userdata|vendordata|vendordata2|` +
	`availability_zone|beta_keys|cloud_id|cloud_name|distro|distro_release|distro_version|instance_id|kernel_release|local_hostname|machine|` +
	`platform|public_ssh_keys|python_version|region|subplatform|system_platform|unified_id|variant)(?:[\s.\[|][^{}\n]*)?\}\}`)

// braceLiteralPattern matches an expression that prints braces at the start of a text.
var braceLiteralPattern = regexp.MustCompile(`^\{\{[-+]?\s*(?:'[{}%#]{2}'|"[{}%#]{2}")\s*[-+]?\}\}`)

// jinjaAuthoredPattern matches tags that show that a whole text was written for Jinja.
var jinjaAuthoredPattern = regexp.MustCompile(`\{%[-+]?\s*raw\s*[-+]?%\}|\{%[^%]*\b(?:ds|v1)[.\[][^%]*%\}`)

// indexJinjaTag returns the index of the first opening Jinja tag, or -1.
func indexJinjaTag(text string) int {
	for i := 0; i+1 < len(text); i++ {
		if text[i] == '{' && (text[i+1] == '{' || text[i+1] == '%' || text[i+1] == '#') {
			return i
		}
	}
	return -1
}

// leadingJinjaExpression returns the intended Jinja expression at the start of text, or "".
func leadingJinjaExpression(text string) string {
	if found := instanceDataPattern.FindString(text); found != "" {
		return found
	}
	return braceLiteralPattern.FindString(text)
}

// escapeJinja escapes text so that Jinja prints it unchanged, except for intended Jinja (see the package
// comment). It works on finished YAML, because Jinja runs before the YAML parser. Call it once per item (a
// command, a file), so that tags in one item do not affect others.
func escapeJinja(text string) string {
	if jinjaAuthoredPattern.MatchString(text) {
		return text
	}
	var out strings.Builder
	for {
		at := indexJinjaTag(text)
		if at < 0 {
			out.WriteString(text)
			return out.String()
		}
		out.WriteString(text[:at])
		text = text[at:]
		if meant := leadingJinjaExpression(text); meant != "" {
			out.WriteString(meant)
			text = text[len(meant):]
			continue
		}
		// {% raw %} is no alternative: in cloud-init, Jinja removes the line break after a block tag.
		out.WriteString("{{ '" + text[:2] + "' }}")
		text = text[2:]
	}
}

// usesJinja reports whether text has intended Jinja, so that the machine gets another text.
func usesJinja(text string) bool {
	if jinjaAuthoredPattern.MatchString(text) {
		return true
	}
	for at := indexJinjaTag(text); at >= 0; at = indexJinjaTag(text) {
		if leadingJinjaExpression(text[at:]) != "" {
			return true
		}
		text = text[at+2:]
	}
	return false
}
