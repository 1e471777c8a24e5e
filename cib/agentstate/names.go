// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agentstate

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// recordPrefix begins the name of a cluster property that marks the rest of its name as state.
const recordPrefix = "agent-state-"

var (
	prefixes = []string{
		"master-",       // promotion scores
		"hana_", "lpa_", // SAP HANA
		"db2hadr_",
		"rmq-node-attr-",
		"azure-events",
		recordPrefix,
	}
	suffixes = []string{
		"-data-status", // pgsql
		"_REPL_INFO",   // mysql, mariadb and redis
	}
)

// isRemoteMark reports whether an attribute is the DC's record that a remote node may still run resources.
func isRemoteMark(name string) bool { return name == "remote-in-use" }

func isCommon(name string) bool {
	return isRemoteMark(name) || slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) }) ||
		slices.ContainsFunc(suffixes, func(s string) bool { return strings.HasSuffix(name, s) })
}

// A Selector chooses attributes by name. The owner is the element that contains the attribute's set: a node, a
// resource, or a section such as crm_config.
type Selector func(owner *etree.Element, name string) bool

// Of returns the selector for the state in the given versions of a cluster's CIB.
func Of(roots ...*etree.Element) Selector {
	recorded := map[string]bool{}
	for _, root := range roots {
		for nv := range document.All(document.Section(root, "crm_config"), "nvpair") {
			if name, ok := strings.CutPrefix(document.Get(nv, "name"), recordPrefix); ok {
				recorded[name] = true
			}
		}
	}
	return func(owner *etree.Element, name string) bool {
		return (owner.Tag == "node" || owner.Tag == "crm_config") && (recorded[name] || isCommon(name))
	}
}

// Modes selects the settings that put a node into standby, or that keep the cluster's hands off a node, a resource or
// all resources. They describe work in progress, which a saved configuration knows nothing about.
func Modes(owner *etree.Element, name string) bool {
	switch owner.Tag {
	case "node":
		return name == "standby" || name == "maintenance"
	case "crm_config":
		return name == "maintenance-mode"
	}
	return name == "maintenance" || name == "is-managed"
}
