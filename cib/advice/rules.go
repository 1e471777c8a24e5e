// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// checkRules checks all rules. Cluster options and meta-attributes are evaluated without a
// node, so their rules cannot test node attributes.
func (c *checker) checkRules() {
	for set := range document.All(document.Child(c.root, "configuration"), "") {
		if !ignoresNodes(set) {
			continue
		}
		for r := range document.Children(set, "rule") {
			for e := range document.All(c.resolveRef(r), "expression") {
				c.checkNodeExpression(e)
			}
		}
	}
	for e := range document.All(document.Child(c.root, "configuration"), "") {
		switch {
		case e.Tag == "rsc_expression" && document.Get(e, "class") == "ocf" && document.Get(e, "provider") == "":
			c.addHint(e,
				"without a provider, this expression matches all ocf agents in Quorate but none in Pacemaker 2.1.5: specify the provider")
		case e.Tag == "date_spec" && document.Get(e, "moon") != "":
			c.addHint(e,
				"moon=%q: moon phases are ignored (unlike in Pacemaker 2.1): remove the attribute",
				document.Get(e, "moon"))
		}
	}
}

// checkNodeExpression reports a node attribute expression in a rule that is evaluated without a node.
func (c *checker) checkNodeExpression(e *etree.Element) {
	name := document.Get(e, "attribute")
	switch op := strings.ToLower(document.Get(e, "operation")); op {
	case "ne", "not_defined":
		c.addHint(e, "node attribute %s is always undefined here, "+
			"because options and meta-attributes are not evaluated per node; an expression with operation=%s is "+
			"therefore always true (it was always false before Pacemaker 2.1.8): "+
			"remove the expression or the whole set", name, op)
	default:
		c.addHint(e, "this expression is never true, because node attribute %s is undefined here (options and "+
			"meta-attributes are not evaluated per node): use a location constraint or the node's own attributes instead",
			name)
	}
}

// ignoresNodes reports whether the rules of an element are evaluated without a node.
func ignoresNodes(e *etree.Element) bool {
	return e.Tag == "cluster_property_set" || e.Tag == "meta_attributes"
}
