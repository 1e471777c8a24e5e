// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sensitive

import (
	"slices"
	"strings"
)

const (
	// Mask is shown in place of a secret. On input, it means "keep the current value".
	Mask = "******"
	// Placeholder is the value that the CIB holds for a secret that cibsecret stores on the nodes.
	Placeholder = "lrm://"
)

var (
	// A name is secret if it contains one of these strings.
	anywhere = []string{"passw", "passphrase", "secret", "token", "community", "credential"}
	// A name is also secret if its last word is one of these.
	lastWords = []string{"key", "apikey", "accesskey", "authkey", "pass", "pwd"}
	// A name with one of these suffixes holds only the location of a secret.
	locations = []string{"file", "path", "script", "dir"}
)

// Named reports whether the name of a setting suggests that its value is a secret.
func Named(name string) bool {
	name = strings.ToLower(name)
	if slices.ContainsFunc(locations, func(end string) bool { return strings.HasSuffix(name, end) }) {
		return false
	}
	return slices.Contains(lastWords, name[strings.LastIndexAny(name, "_-")+1:]) ||
		slices.ContainsFunc(anywhere, func(w string) bool { return strings.Contains(name, w) })
}

// Masked returns the text to show for the value of a secret. That is [Mask], unless the value is empty or is
// [Placeholder]. These two values reveal nothing, and the reader needs to see them.
func Masked(value string) string {
	if value == "" || value == Placeholder {
		return value
	}
	return Mask
}

// Shown returns the text to show for the value of any setting.
func Shown(name, value string) string {
	if Named(name) {
		return Masked(value)
	}
	return value
}
