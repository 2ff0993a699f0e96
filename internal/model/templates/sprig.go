// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/Masterminds/sprig/v3"
)

const invalidPattern = "the regular expression is not valid"

// sprigFunctions are the functions of sprig that depend on their arguments only, by their rule. Functions for the clock, random
// numbers, keys and the environment are missing, because the same ClusterClass must give the same objects at any time.
var sprigFunctions = []struct {
	cost           rule
	names, problem string
}{
	{cost: constant, names: `default empty coalesce all any ternary typeOf typeIs typeIsLike kindOf kindIs tuple list get hasKey dig
		first mustFirst last mustLast plural hello fail`},
	{cost: shallow, names: `pick omit append push mustAppend mustPush prepend mustPrepend rest mustRest initial mustInitial
		reverse mustReverse compact mustCompact concat chunk mustChunk`},
	{cost: linear, names: `abbrev abbrevboth trunc trim substr trimSuffix trimPrefix hasPrefix hasSuffix squote cat toString toStrings
		sha1sum sha256sum sha512sum adler32sum b64enc b64dec b32enc b32dec base dir clean ext isAbs osBase osClean osDir osExt osIsAbs
		regexQuoteMeta decryptAES`},
	{cost: slowLinear, names: `upper lower title untitle nospace initials swapcase snakecase camelcase kebabcase quote wrap
		atoi int64 int float64 toDecimal add1 add sub div mod mul biggest max min maxf minf ceil floor round duration
		sortAlpha slice mustSlice pluck deepEqual has mustHas toJson toRawJson mustToJson mustToRawJson`},
	{cost: slowLinear, names: `fromJson mustFromJson`, problem: "the text is not valid JSON"},
	{cost: slowLinear, names: `urlParse urlJoin`, problem: "the URL is not valid"},
	{cost: slowLinear, names: `toDate mustToDate`, problem: "the text does not have the layout of the date"},
	{cost: slowLinear, names: `unixEpoch dateModify date_modify mustDateModify must_date_modify`, problem: "the duration is not valid"},
	{cost: slowLinear, names: `durationRound`, problem: "the time since a date would change with each evaluation"},
	{cost: slowLinear, names: `date htmlDate`, problem: notADate},
	{cost: zoning, names: `dateInZone date_in_zone htmlDateInZone`, problem: notADate},
	{cost: byDepth, names: `deepCopy mustDeepCopy toPrettyJson mustToPrettyJson`},
	{cost: searching, names: `contains`},
	{cost: trimming, names: `trimall trimAll`},
	{cost: splitting, names: `split splitList splitn`},
	{cost: replacing, names: `replace`},
	{cost: repeating, names: `repeat`},
	{cost: indenting, names: `indent nindent`},
	{cost: wrapping, names: `wrapWith`},
	{cost: joining, names: `join`},
	{cost: counting(untilEnds), names: `until untilStep`},
	{cost: counting(sequenceEnds), names: `seq`},
	{cost: decimals, names: `add1f addf subf mulf`},
	{cost: decimals, names: `divf`, problem: "division by zero, or a number that is not finite"},
	{cost: making, names: `dict`},
	{cost: changing, names: `set unset`},
	{cost: merging, names: `merge mergeOverwrite mustMerge mustMergeOverwrite`},
	{cost: sorting, names: `keys values`},
	{cost: pairwise, names: `uniq mustUniq`},
	{cost: eachWithEach, names: `without mustWithout`},
	{cost: versions, names: `semver`, problem: "the text is not a semantic version"},
	{cost: versions, names: `semverCompare`, problem: "the constraint or the semantic version is not valid"},
	{cost: matchingOnce, names: `regexMatch mustRegexMatch regexFind mustRegexFind`, problem: invalidPattern},
	{cost: matchingAll, names: `regexFindAll mustRegexFindAll regexSplit mustRegexSplit
		regexReplaceAll mustRegexReplaceAll regexReplaceAllLiteral mustRegexReplaceAllLiteral`, problem: invalidPattern},
}

// generalFunctions returns the functions of ParseGeneral.
var generalFunctions = sync.OnceValue(func() map[string]function {
	calls := sprig.TxtFuncMap()
	maps.Copy(calls, replacements(calls))
	maps.Copy(calls, dateFunctions(calls))
	all := maps.Clone(languageFunctions)
	for _, group := range sprigFunctions {
		for name := range strings.FieldsSeq(group.names) {
			all[name] = function{call: calls[name], cost: group.cost, problem: group.problem}
		}
	}
	return all
})

// exactFunctions returns the functions of ParseGeneralExact. Comparisons stay: for mixed numbers, the exact ones have no result.
var exactFunctions = sync.OnceValue(func() map[string]function {
	all, calls := maps.Clone(generalFunctions()), sprig.TxtFuncMap()
	calls["printf"] = fmt.Sprintf
	for name := range strings.FieldsSeq("printf deepEqual has mustHas without mustWithout uniq mustUniq kindIs typeIs typeIsLike") {
		exact := all[name]
		exact.call = calls[name]
		all[name] = exact
	}
	return all
})
