// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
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

// ProofPrefix is the name prefix of the node attributes that record the results of fence device
// checks. The full name is the prefix followed by the device's ID.
const ProofPrefix = "#fence-proof-"

// Watches returns a function that reports whether the named node attribute can affect scheduling under the
// configuration in this CIB. An attribute can affect scheduling if a rule, colocation or utilization setting
// refers to it, or if the scheduler itself reads it.
func Watches(cib *etree.Element) func(name string) bool {
	named := map[string]bool{}
	add := func(name string) { named[strings.ToLower(name)] = true }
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
		return named[name]
	}
}
