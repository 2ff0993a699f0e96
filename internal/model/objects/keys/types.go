// SPDX-License-Identifier: Apache-2.0

package keys

import (
	"fmt"
	"regexp"
)

// Type describes the values of a key.
type Type struct {
	// Text continues "set it to".
	Text string
	// Pattern is nil for values that their reader checks. The admission policy uses the same expression.
	Pattern *regexp.Regexp
}

func newType(text, pattern string) Type { return Type{text, regexp.MustCompile(`^(` + pattern + `)$`)} }

const (
	onWords, offWords = `true|yes|on`, `false|no|off`
	address           = `[0-9]{1,3}(\.[0-9]{1,3}){3}`
	addressRange      = `\s*` + address + `(/[0-9]+|\s*-\s*` + address + `)?\s*`
	addonName         = `\s*(storage|load-balancer|metrics)?\s*`
)

var (
	isOff = regexp.MustCompile(`(?i)^\s*(` + offWords + `)\s*$`)

	text, list       = Type{Text: "text"}, Type{Text: "a list with commas"}
	object, selector = Type{Text: "JSON"}, Type{Text: "a label selector"}

	boolean = newType("true or false", `(?i)\s*(`+onWords+`|`+offWords+`)\s*`)
	// An empty flag is on.
	flag = newType(boolean.Text, `(?i)\s*(`+onWords+`|`+offWords+`|)\s*`)
	// Admission policies compare these two with one word.
	exactBoolean = newType(boolean.Text, `true|false`)
	guard        = newType(boolean.Text, `(?i:`+onWords+`)|false|inherited|`)

	addonList  = newType("some of storage,load-balancer,metrics", `none|`+addonName+`(,`+addonName+`)*`)
	instant    = newType("a time such as 2027-01-31T18:00:00Z", `|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]{8,}(Z|[-+][0-9:]{5})`)
	number     = newType("a number such as 2", `[0-9]*\.?[0-9]*`)
	objectName = newType("the name of an object", `[-.a-z0-9]*`)
	outage     = newType("true or allow-outage", `|true|allow-outage`)
	ranges     = newType("addresses such as 10.0.0.200-10.0.0.220", `|`+addressRange+`(,`+addressRange+`)*`)
	seconds    = newType("a number of seconds such as 600", `[0-9]{1,7}`)
	size       = newType("a number such as 10, or a percentage such as 5%", `\s*\+?0*[1-9][0-9]{0,15}%?\s*`)
	strategy   = newType("Replace, InPlaceIfPossible or InPlaceOnly", `|Replace|InPlaceIfPossible|InPlaceOnly`)
	subnet     = newType("a subnet such as 10.0.0.0/24", `|`+address+`/[0-9]{1,2}`)
	version    = newType("a version such as v1.37.3", `v[0-9]+\.[0-9]+\..+`)
)

func (k Key) check(value string) error {
	if k.Type.Pattern == nil || k.Type.Pattern.MatchString(value) {
		return nil
	}
	return fmt.Errorf("the annotation %s is %.40q; set it to %s", k.Name, value, k.Type.Text)
}
