// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// checkIgnoredFailures looks for operations on which on-fail=ignore is unsafe or has no
// effect.
//
// Its hints have the flag [Hint.Chosen], which means that the setting might be deliberate. crm_verify omits such hints
// when it is called by crmsh or pcs. Those tools would otherwise reject a configuration that Pacemaker accepts.
func (c *checker) checkIgnoredFailures() {
	for op := range document.All(document.Section(c.root, "resources"), "op") {
		onFail, isSet := document.Lookup(op, "on-fail")
		for set := range document.Children(op, "meta_attributes") {
			if !isSet {
				onFail, isSet = c.onFailIn(set)
			}
		}
		if isIgnore(onFail) {
			c.checkIgnoredOperation(op)
		}
	}
	for set := range document.Children(document.Section(c.root, "op_defaults"), "meta_attributes") {
		if onFail, _ := c.onFailIn(set); !isIgnore(onFail) {
			continue
		}
		for expression := range document.All(c.resolveRef(set), "op_expression") {
			c.checkIgnoredOperation(expression)
		}
	}
}

// checkIgnoredOperation checks one op or op_expression element to which on-fail=ignore applies.
func (c *checker) checkIgnoredOperation(op *etree.Element) {
	interval, isValid := value.Duration(document.Get(op, "interval"))
	switch name := document.Get(op, "name"); {
	case name == "migrate_to":
		c.addChosenHint(op, "on-fail=ignore has no effect on migrate_to, because a failed migration cannot continue: remove it")
	case name == "monitor" && isValid && interval == 0:
		c.addChosenHint(op, "on-fail=ignore has no effect on a probe, because the resource might be running: remove it")
	case (name == "stop" || name == "demote") && op.Tag == "op_expression":
		c.addChosenHint(op, "on-fail=ignore in op_defaults has no effect on a %s operation, because the resource might still be active: "+
			"remove it", name)
	case name == "stop" || name == "demote":
		c.addChosenHint(op, "on-fail=ignore makes a failed %s operation count as a success, so another node can take over "+
			"while the resource is still active here: remove it, or use on-fail=block", name)
	}
}

// onFailIn returns the value of on-fail in a set of meta-attributes.
func (c *checker) onFailIn(set *etree.Element) (string, bool) {
	for pair := range document.Children(c.resolveRef(set), "nvpair") {
		if pair = c.resolveRef(pair); document.Get(pair, "name") == "on-fail" {
			return document.Lookup(pair, "value")
		}
	}
	return "", false
}

// isIgnore reports whether an on-fail value is "ignore" or its old alias "nothing".
func isIgnore(onFail string) bool {
	return strings.EqualFold(onFail, "ignore") || strings.EqualFold(onFail, "nothing")
}
