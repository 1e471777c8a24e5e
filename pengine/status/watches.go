// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/lazy"
)

// watchedAttrs and watchedPrefixes describe the node attributes that the scheduler reads regardless of the
// configuration. watchedAttrs lists complete names, and watchedPrefixes lists name prefixes.
var (
	watchedAttrs = []string{
		"standby",
		"maintenance",
		"shutdown",
		"terminate",
		"resource-discovery-enabled",
		"site-name",
	}
	watchedPrefixes = []string{"#", "fail-count-", "last-failure-", "master-"}
)

// submatchReference matches the places where a location rule inserts a submatch of its rsc-pattern into a name.
var submatchReference = lazy.Regexp(`%[0-9]`)

// ProofPrefix is the name prefix of the node attributes that record the results of fence device
// checks. The full name is the prefix followed by the device's ID.
const ProofPrefix = "#fence-proof-"

// Watches returns a function that reports whether the named node attribute can affect scheduling under the
// configuration in this CIB. An attribute can affect scheduling if a rule, colocation or utilization setting
// refers to it, or if the scheduler itself reads it.
func Watches(cib *etree.Element) func(name string) bool {
	named := map[string]bool{}
	var affixes [][2]string // the text before and after the submatches in a name such as "ping-%1"
	add := func(name string) {
		name = strings.ToLower(name)
		named[name] = true
		if parts := submatchReference().Split(name, -1); len(parts) > 1 {
			affixes = append(affixes, [2]string{parts[0], parts[len(parts)-1]})
		}
	}
	for _, name := range watchedAttrs {
		add(name)
	}
	for e := range document.All(document.Child(cib, "configuration"), "") {
		switch e.Tag {
		case "utilization":
			for p := range document.All(e, "nvpair") {
				add(document.Get(p, "name"))
			}
		default:
			for _, a := range e.Attr {
				if a.Key == "attribute" || strings.HasSuffix(a.Key, "-attribute") {
					add(a.Value)
				}
			}
		}
	}
	return func(name string) bool {
		name = strings.ToLower(name)
		if strings.HasPrefix(name, ProofPrefix) {
			return named[name]
		}
		for _, p := range watchedPrefixes {
			if strings.HasPrefix(name, p) {
				return true
			}
		}
		return named[name] || slices.ContainsFunc(affixes, func(a [2]string) bool {
			return strings.HasPrefix(name, a[0]) && strings.HasSuffix(name, a[1])
		})
	}
}
