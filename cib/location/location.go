// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package location

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// These prefixes start the IDs of the constraints that a move and a ban create. Other programs recognize them.
const (
	PreferPrefix = "cli-prefer-"
	BanPrefix    = "cli-ban-"
)

// PreferID returns the ID of the constraint that moves a resource.
func PreferID(resource string) string { return PreferPrefix + resource }

// BanID returns the ID of the constraint that bans a resource from a node.
func BanID(resource, node string) string { return BanPrefix + resource + "-on-" + node }

// A Constraint gives a resource a score on a node.
type Constraint struct {
	ID, Resource, Node, Score string

	// The remaining fields are optional.

	Role      string    // limits the constraint to a role, such as Promoted
	Discovery string    // the value of resource-discovery
	Attribute string    // replaces Node: the constraint applies to every node that has this attribute
	Until     time.Time // when a constraint for a Node expires
}

// Element returns the constraint's rsc_location element.
func (c Constraint) Element() *etree.Element {
	e := document.New("rsc_location", "id", c.ID, "rsc", c.Resource)
	if c.Role != "" {
		document.Set(e, "role", c.Role)
	}
	switch {
	case c.Attribute != "":
		document.Add(c.addRule(e, c.ID+"-rule"), "expression", "id", c.ID+"-expression", "attribute", c.Attribute, "operation", "defined")
	case !c.Until.IsZero():
		ruleID, nodeID, endID := c.ID+"-rule", c.ID+"-expr", c.ID+"-lifetime"
		if c.ID == PreferID(c.Resource) {
			ruleID, nodeID, endID = PreferID("rule-"+c.Resource), PreferID("expr-"+c.Resource), PreferID("lifetime-end-"+c.Resource)
		}
		rule := c.addRule(e, ruleID, "boolean-op", "and")
		document.Add(rule, "expression", "id", nodeID, "attribute", "#uname", "operation", "eq", "value", c.Node, "type", "string")
		document.Add(rule, "date_expression", "id", endID, "operation", "lt", "end", c.End())
	default:
		document.Set(e, "node", c.Node)
		document.Set(e, "score", c.Score)
	}
	if c.Discovery != "" {
		document.Set(e, "resource-discovery", c.Discovery)
	}
	return e
}

// End returns Until as the constraint states it.
func (c Constraint) End() string { return c.Until.UTC().Format("2006-01-02 15:04:05Z") }

// addRule adds the rule that carries the score. The rule repeats the role, because the scheduler ignores the role of a
// constraint that has a rule.
func (c Constraint) addRule(e *etree.Element, id string, attributes ...string) *etree.Element {
	rule := document.Add(e, "rule", append([]string{"id", id, "score", c.Score}, attributes...)...)
	if c.Role != "" && c.Role != "Started" {
		document.Set(rule, "role", c.Role)
	}
	return rule
}
