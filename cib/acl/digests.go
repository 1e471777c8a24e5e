// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// digestAttrs lists the digest attributes of an operation history entry. The digests are computed from the resource's
// parameters. A user who cannot read a password could brute-force it from these digests.
var digestAttrs = []string{"op-digest", "op-restart-digest", "op-secure-digest"}

// isSecretDigest reports whether an attribute is a digest that covers hidden parameters.
func (a Access) isSecretDigest(e *etree.Element, attr *etree.Attr) bool {
	return a.secret[e] && slices.Contains(digestAttrs, attr.Key)
}

// findSecretOps finds the resources that have a hidden parameter, and returns their operation history entries. A
// parameter is hidden if the user may not read it. If a hidden parameter is defined outside a primitive, for example in
// a template or group, findSecretOps assumes that all resources have that parameter.
func (a Access) findSecretOps(root *etree.Element) map[*etree.Element]bool {
	resources := document.Section(root, "resources")
	hidden := a.countHiddenParams(resources)
	if hidden == 0 {
		return nil
	}
	open := map[string]bool{} // primitives without hidden parameters
	for p := range document.All(resources, "primitive") {
		n := a.countHiddenParams(p)
		hidden -= n
		open[document.ID(p)] = n == 0
	}
	list := map[*etree.Element]bool{}
	markSecretOps(list, document.Section(root, "status"),
		func(resource string) bool { return hidden != 0 || !open[resource] }, true)
	return list
}

// countHiddenParams returns the number of parameters in an element that the user may not read.
func (a Access) countHiddenParams(e *etree.Element) int {
	n := 0
	for nv := range document.All(e, "nvpair") {
		if a.rights[nv] == None {
			n++
		}
	}
	return n
}

// markSecretOps adds each operation history entry in the subtree of e to the map. The stored value is true if the
// entry's resource has a parameter that the user may not read.
func markSecretOps(list map[*etree.Element]bool, e *etree.Element, secret func(resource string) bool, within bool) {
	for c := range document.Children(e, "") {
		switch c.Tag {
		case "lrm_resource":
			base, _, _ := strings.Cut(document.ID(c), ":")
			markSecretOps(list, c, secret, secret(base))
			continue
		case "lrm_rsc_op":
			list[c] = within
		}
		markSecretOps(list, c, secret, within)
	}
}
