// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"strings"
	"unicode"
)

const ownLine = "a comment must be on its own line"

// typoHint returns a hint if a value contains likely typos, such as characters inserted by an editor or syntax from
// another file format. The value is deliberately left uncorrected. Quorate must read each value exactly as corosync
// does. Otherwise a node's name, for example, could change when the cluster switches from corosync to Quorate.
func typoHint(value string) string {
	for i := 1; i < len(value); i++ {
		if value[i] == '#' && (value[i-1] == ' ' || value[i-1] == '\t') {
			return "\"" + value[i:] + "\" is part of the value: " + ownLine
		}
	}
	switch {
	case strings.ContainsAny(value, "“”„‘’«»"):
		return "the typographic quotes are part of the value: remove them"
	case len(value) > 1 && (value[0] == '"' || value[0] == '\'') && value[len(value)-1] == value[0]:
		return "the quotes are part of the value: remove them"
	case strings.HasSuffix(value, ";") || strings.HasSuffix(value, ","):
		return "the \"" + value[len(value)-1:] + "\" at the end is part of the value: remove it"
	case strings.ContainsAny(value, "‐‑–—−"):
		return "the value has a typographic dash: type - instead"
	case strings.ContainsFunc(value, func(r rune) bool { return unicode.Is(unicode.Cf, r) }):
		return "the value has an invisible character: type it again"
	}
	return ""
}

// lineTypoHint returns the likely reason why a line does not parse, or "" if it has no guess.
func lineTypoHint(line string) string {
	switch {
	case strings.ContainsRune(line, 0):
		return "the line contains binary data: save the file as UTF-8"
	case strings.HasPrefix(line, "//") || strings.HasPrefix(line, ";"):
		return "a comment begins with #"
	case strings.Contains(line, "#"):
		return ownLine
	case strings.ContainsAny(line, "=："):
		return `write "key: value"`
	}
	return ""
}

// withHint appends a hint about the likely cause, if there is one, to corosync's error
// message.
func withHint(fault, cause string) string {
	if cause == "" {
		return fault
	}
	return fault + " (" + cause + ")"
}

// warnAboutTypo warns about a value that is accepted but probably unintended. It skips
// secrets and command lines, which may contain anything.
func (b *builder) warnAboutTypo(k Key, path string) {
	if cause := typoHint(k.Value); cause != "" && k.Name != "key" && !strings.HasPrefix(k.Name, "exec_") {
		b.warn(k.Line, "%s: %s", join(path, k.Name), cause)
	}
}

// isMiscapitalized reports whether an unknown section name differs only in case from an essential section's name. The
// essential sections are totem, nodelist, quorum and their subsections. Such a section must not be ignored, because the
// node would then start with the wrong membership or quorum settings.
func isMiscapitalized(path string) bool {
	lower := strings.ToLower(path)
	top, _, _ := strings.Cut(lower, ".")
	_, known := schema()[lower]
	return known && lower != path && (top == "totem" || top == "nodelist" || top == "quorum")
}
