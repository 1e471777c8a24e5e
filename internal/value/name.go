// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package value

// maxName is the maximum length of a file name in bytes.
const maxName = 255

// PlainName reports whether s looks like the name of an agent or provider. Such a name contains only letters,
// digits and the characters ._-@:+, and does not start with a dot or a hyphen. Files with other names are omitted
// from lists of agents, because they are usually backups that an editor or a package manager has left behind.
func PlainName(s string) bool {
	if s == "" || len(s) > maxName || s[0] == '.' || s[0] == '-' {
		return false
	}
	for i := range len(s) {
		switch c := s[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		case c == '.', c == '_', c == '-', c == '@', c == ':', c == '+':
		default:
			return false
		}
	}
	return true
}
