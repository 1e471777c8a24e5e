// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package opdigest

import (
	"crypto/md5" //nolint:gosec // MD5 is needed for compatibility, not for security
	"encoding/hex"
	"sort"
	"strconv"
	"strings"
)

// MetaPrefix is the prefix of parameters that are derived from meta-attributes.
const MetaPrefix = "CRM_meta_"

// MetaName returns the parameter name for a meta-attribute.
func MetaName(meta string) string {
	return MetaPrefix + strings.ReplaceAll(meta, "-", "_")
}

// excludedNames lists the names that are always excluded from a digest.
var excludedNames = map[string]bool{
	"id": true, "crm_feature_set": true, "op-digest": true, "on_node": true, "on_node_uuid": true, "pcmk_external_ip": true,
}

// Filter returns a copy of params that contains only the parameters that a digest covers. It drops a fixed list of
// names and the CRM_meta_* parameters. As an exception, it keeps CRM_meta_timeout for a recurring operation.
func Filter(params map[string]string) map[string]string {
	out := make(map[string]string, len(params))
	recurring := false
	if n, err := strconv.ParseUint(params[MetaPrefix+"interval"], 10, 64); err == nil && n > 0 {
		recurring = true
	}
	for k, v := range params {
		if excludedNames[k] || (strings.HasPrefix(k, MetaPrefix) && !(recurring && k == MetaPrefix+"timeout")) {
			continue
		}
		out[k] = v
	}
	return out
}

// Sum returns the digest of the given parameters without filtering them.
func Sum(params map[string]string) string { return sum(params, escape) }

// Foreign returns the digests that different Pacemaker releases compute for the given parameters. The releases
// differ in how they escape tabs, line breaks and apostrophes, so an operation history from Pacemaker might
// contain any of these digests. If no value contains one of those characters, Foreign returns nil, and the caller
// needs only the result of [Sum].
func Foreign(params map[string]string) []string {
	for _, v := range params {
		if strings.ContainsAny(v, "\t\n\r'") {
			return []string{sum(params, escapeBefore218), sum(params, escapeSince218)}
		}
	}
	return nil
}

// Escapes returns three functions that escape a parameter value before it is hashed: the
// one that Quorate uses, the one of Pacemaker up to 2.1.7, and the one of later Pacemaker
// releases.
func Escapes() []func(*strings.Builder, string) {
	return []func(*strings.Builder, string){escape, escapeBefore218, escapeSince218}
}

func sum(params map[string]string, escape func(*strings.Builder, string)) string {
	names := make([]string, 0, len(params))
	for k := range params {
		names = append(names, k)
	}
	sort.Strings(names)
	var b strings.Builder
	b.WriteString(" <parameters")
	for _, n := range names {
		b.WriteByte(' ')
		b.WriteString(n)
		b.WriteString("=\"")
		escape(&b, params[n])
		b.WriteByte('"')
	}
	b.WriteString("/>\n")
	sum := md5.Sum([]byte(b.String())) //nolint:gosec // Pacemaker defines this digest as MD5
	return hex.EncodeToString(sum[:])
}

// All returns the op-digest of an operation. params may include CRM_meta_* parameters.
func All(params map[string]string) string { return Sum(Filter(params)) }

// Only returns a digest that covers only the named parameters. To compute the
// op-restart-digest, pass the names of the parameters that force a restart.
func Only(params map[string]string, names []string) string {
	return Sum(filterByName(Filter(params), names, true))
}

// Without returns a digest that covers all parameters except the named ones. To compute the
// op-secure-digest, pass the names of the private parameters.
func Without(params map[string]string, names []string) string {
	return Sum(filterByName(Filter(params), names, false))
}

// filterByName filters params in place. It keeps only the named parameters if keepNamed is
// true, and all the others otherwise.
func filterByName(params map[string]string, names []string, keepNamed bool) map[string]string {
	set := make(map[string]bool, len(names))
	for _, n := range names {
		set[n] = true
	}
	for k := range params {
		if set[k] != keepNamed {
			delete(params, k)
		}
	}
	return params
}

// escape appends an attribute value with XML escapes, as Quorate does for its own digests.
func escape(b *strings.Builder, s string) {
	for _, r := range s {
		switch r {
		case '<':
			b.WriteString("&lt;")
		case '>':
			b.WriteString("&gt;")
		case '&':
			b.WriteString("&amp;")
		case '"':
			b.WriteString("&quot;")
		case '\t':
			b.WriteString("&#x9;")
		case '\n':
			b.WriteString("&#xA;")
		case '\r':
			b.WriteString("&#xD;")
		default:
			b.WriteRune(r)
		}
	}
}

// escapeSince218 escapes a value as Pacemaker 2.1.8 and later do.
func escapeSince218(b *strings.Builder, s string) {
	var own strings.Builder
	escape(&own, s)
	_, _ = laterReferences.WriteString(b, own.String()) // writing to a strings.Builder cannot fail
}

var laterReferences = strings.NewReplacer("&#x9;", "&#x09;", "&#xA;", "&#x0A;", "&#xD;", "&#x0D;")

// escapeBefore218 escapes a value as Pacemaker 2.1.7 and earlier do. Those releases stop
// escaping at the first non-ASCII character.
func escapeBefore218(b *strings.Builder, s string) {
	end := strings.IndexFunc(s, func(r rune) bool { return r >= 0x80 })
	if end < 0 {
		end = len(s)
	}
	_, _ = classicEscapes.WriteString(b, s[:end])
	b.WriteString(s[end:])
}

var classicEscapes = strings.NewReplacer("<", "&lt;", ">", "&gt;", "&", "&amp;", `"`, "&quot;", "'", "&apos;",
	"\t", "    ", "\n", `\n`, "\r", `\r`)
