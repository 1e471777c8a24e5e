// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agents

import "strings"

// maxName is the maximum length of a file name in bytes.
const maxName = 255

// ValidName reports whether s is a valid file name, that is, a single path element. The
// names of agents, providers and resources must satisfy this before they are used in a
// path.
func ValidName(s string) bool {
	return s != "" && s != "." && s != ".." && len(s) <= maxName && !strings.ContainsAny(s, "/\x00")
}
