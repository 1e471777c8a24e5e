// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// watched are the node attributes that decisions read in every cluster, and the
// beginnings of their names.
var (
	watched         = []string{"standby", "maintenance", "shutdown", "terminate", "resource-discovery-enabled", "site-name"}
	watchedPrefixes = []string{"#", "fail-count-", "last-failure-", "master-"}
)

// ProofPrefix and the id of a fence device name the attribute in which a node notes how its
// checks of the device ended.
const ProofPrefix = "#fence-proof-"

// Watches returns a function that reports whether a decision can depend on the value
// of a node attribute, by its name, under the configuration of this CIB. It is false
// only where it is certain that nothing looks at it: no rule, no colocation by
// attribute, no utilization, and not the policy engine itself.
func Watches(cib *etree.Element) func(name string) bool {
	named := map[string]bool{}
	add := func(name string) { named[strings.ToLower(name)] = true }
	for _, name := range watched {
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
