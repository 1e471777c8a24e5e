// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// checkSpecialRules checks the schema rules that the table in vocabulary.go cannot express.
func (v *validator) checkSpecialRules(e *etree.Element, counts map[string]int) {
	if has(e, "id-ref") && e.Tag != "operations" {
		v.checkReference(e)
		return
	}
	switch e.Tag {
	case "node":
		if v.v < v12 {
			v.requireAttrs(e, "type")
		}
	case "nvpair":
		v.requireAttrs(e, "name")
		if v.v >= v40 {
			v.requireAttrs(e, "value")
		}
		v.checkObsoleteSetting(e)
	case "clone", "master":
		if n := counts["primitive"] + counts["group"]; n != 1 {
			v.fault(e, fmt.Sprintf("needs exactly one primitive or group, but has %d", n))
		}
	case "bundle":
		if n := counts["docker"] + counts["podman"] + counts["rkt"]; n != 1 {
			v.fault(e, fmt.Sprintf("needs exactly one of docker, podman, rkt, but has %d", n))
		}
	case "primitive", "template":
		v.checkAgent(e)
	case "port-mapping":
		v.requireTogether(e, "internal-port", "port")
	case "resource_set":
		if counts["resource_ref"] == 0 {
			v.fault(e, "expecting an element resource_ref, got nothing")
		}
	case "rule":
		v.checkRule(e, counts)
	case "date_expression":
		v.checkDateExpression(e, counts)
	case "acl_permission":
		v.requireTogether(e, "attribute", "object-type")
	case "read", "write", "deny":
		if has(e, "xpath") == (has(e, "tag") || has(e, "ref")) {
			v.fault(e, "needs either xpath or tag and ref")
		}
	case "acl_user":
		if counts["role_ref"] > 0 && counts["read"]+counts["write"]+counts["deny"] > 0 {
			v.fault(e, "allows either role_ref or permissions, not both")
		}
	case "fencing-level":
		if has(e, "target-attribute") != has(e, "target-value") {
			v.fault(e, "needs both target-attribute and target-value, or neither")
		}
	case "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket":
		v.checkConstraint(e, counts)
	}
}

func (v *validator) requireAttrs(e *etree.Element, list ...string) {
	for _, name := range list {
		if !has(e, name) {
			v.fault(e, "attribute "+name+" is missing")
		}
	}
}

// requireTogether reports an error if an element has the first attribute but lacks the
// second.
func (v *validator) requireTogether(e *etree.Element, name, other string) {
	if has(e, name) && !has(e, other) {
		v.fault(e, "attribute "+name+" needs "+other)
	}
}

// checkReference checks that an element with an id-ref has no other attributes and no children.
func (v *validator) checkReference(e *etree.Element) {
	for i := range e.Attr {
		name := e.Attr[i].FullKey()
		if name == "id-ref" || name == "id" || name == "name" && e.Tag == "nvpair" && v.v < v40 {
			continue // having both id and id-ref is reported elsewhere
		}
		v.fault(e, "a reference (id-ref) must not have the attribute "+name)
	}
	for _, k := range e.ChildElements() {
		v.fault(k, "a reference (id-ref) must not have children")
	}
}

// checkAgent checks the class, provider and type of a resource.
func (v *validator) checkAgent(e *etree.Element) {
	class, classed := document.Lookup(e, "class")
	if !classed {
		for _, name := range []string{"provider", "type"} {
			if has(e, name) && e.Tag == "primitive" {
				v.fault(e, "attribute "+name+" needs class")
			}
		}
		return
	}
	switch provider := has(e, "provider"); {
	case class == "ocf" && !provider:
		v.fault(e, "class ocf needs a provider")
	case class != "ocf" && provider:
		v.fault(e, "only class ocf may have a provider")
	}
	if e.Tag == "primitive" {
		v.requireAttrs(e, "type")
	} else if v.v < v27 && slices.Contains([]string{"service", "systemd", "nagios"}, class) {
		v.fault(e, fmt.Sprintf("class=%q is not allowed in a template by schema %s", class, schemaNames[v.v]))
	}
}

func (v *validator) checkRule(e *etree.Element, counts map[string]int) {
	n := 0
	for _, c := range counts {
		n += c
	}
	if n == 0 {
		v.fault(e, "expecting an expression or a rule, got nothing")
	}
	if v.v < v39 && !has(e, "score") && !has(e, "score-attribute") {
		v.fault(e, "needs exactly one of the attributes score, score-attribute, but has 0")
	}
}

// checkDateExpression checks that a date expression has the attributes and children that its
// operation needs.
func (v *validator) checkDateExpression(e *etree.Element, counts map[string]int) {
	start, end, duration, spec := has(e, "start"), has(e, "end"), counts["duration"] > 0, counts["date_spec"] > 0
	op := document.Get(e, "operation")
	var good bool
	switch op {
	case "in_range":
		good = !spec && (start || end)
		if v.v < v39 {
			good = !spec && (end && !duration || start && !end && duration)
		}
	case "gt":
		good = start && !end && !duration && !spec
	case "lt":
		good = end && !start && !duration && !spec
	case "date_spec":
		good = spec && !start && !end && !duration
	default:
		return // an invalid operation is reported elsewhere
	}
	if !good {
		v.fault(e, "lacks an attribute or element that the operation "+op+" needs")
	}
}

// checkConstraint checks that a constraint names its resources either in attributes, such as rsc, or in resource
// sets. A constraint with resource sets must not have the attributes that apply to individual resources, such as
// rsc-role.
func (v *validator) checkConstraint(e *etree.Element, counts map[string]int) {
	var need, may []string
	switch e.Tag {
	case "rsc_location":
		v.checkLocation(e, counts)
		return
	case "rsc_colocation":
		need, may = []string{"rsc", "with-rsc"}, []string{"node-attribute", "rsc-role", "with-rsc-role"}
	case "rsc_order":
		need, may = []string{"first", "then"}, []string{"first-action", "then-action"}
	case "rsc_ticket":
		need, may = []string{"rsc"}, []string{"rsc-role"}
	}
	if counts["resource_set"] == 0 {
		v.requireAttrs(e, need...)
		return
	}
	for _, name := range append(need, may...) {
		if has(e, name) {
			v.fault(e, "attribute "+name+" is not allowed together with resource_set")
		}
	}
	if v.v < v40 && !inOrder(e, "lifetime", "resource_set") {
		v.fault(e, "lifetime has to come before resource_set")
	}
}

func (v *validator) checkLocation(e *etree.Element, counts map[string]int) {
	named := has(e, "rsc") || has(e, "rsc-pattern")
	switch sets := counts["resource_set"] > 0; {
	case sets && (named || has(e, "role")):
		v.fault(e, "allows either resource_set or rsc and role, not both")
	case !sets && !named:
		v.fault(e, "attribute rsc is missing")
	}
	switch {
	case counts["rule"] == 0:
		v.requireAttrs(e, "score", "node")
	case has(e, "score") || has(e, "node"):
		v.fault(e, "allows either rule or score and node, not both")
	case counts["rule"] > 1 && v.v >= v40:
		v.fault(e, fmt.Sprintf("element rule is given %d times", counts["rule"]))
	}
	if !inOrder(e, "resource_set", "rule", "lifetime") {
		v.fault(e, "must have its children in the order resource_set, rule, lifetime")
	}
}

// inOrder reports whether the children with the given tags appear in the given order.
func inOrder(e *etree.Element, order ...string) bool {
	last := 0
	for _, k := range e.ChildElements() {
		i := slices.Index(order, k.Tag)
		if i < 0 {
			continue
		}
		if i < last {
			return false
		}
		last = i
	}
	return true
}

// A ban lists nvpair names that are forbidden in one kind of attribute set. The ban applies to a range of schema
// versions.
type ban struct {
	in    span
	where string // tags of the set's parent, separated by '|'
	set   string
	names string
}

// bans lists the obsolete setting names that a schema upgrade removes. Later schemas
// forbid these names, so that nobody expects them to have an effect.
var bans = []ban{
	{span{v30, v310}, "crm_config", "cluster_property_set", `cluster_recheck_interval dc_deadtime default-action-timeout
		default_action_timeout default-migration-threshold default_migration_threshold default-resource-failure-stickiness
		default_resource_failure_stickiness default-resource-stickiness default_resource_stickiness election_timeout
		expected-quorum-votes is-managed-default is_managed_default no_quorum_policy notification-agent notification-recipient
		remove_after_stop shutdown_escalation startup_fencing stonith_action stonith_enabled stop_orphan_actions
		stop_orphan_resources symmetric_cluster transition_idle_timeout`},
	{span{v30, v310}, "primitive|template", "meta_attributes", "isolation isolation-host isolation-instance isolation-wrapper"},
	{span{v30, v30}, "primitive|template", "instance_attributes", `pcmk_arg_map pcmk_list_cmd pcmk_monitor_cmd pcmk_off_cmd
		pcmk_on_cmd pcmk_reboot_cmd pcmk_status_cmd`},
	{span{v30, v310}, "op", "meta_attributes", "requires"},
	{span{v30, v30}, "op", "instance_attributes", "interval-origin start-delay enabled on-fail record-pending role timeout requires"},
	{span{v40, v40}, "crm_config", "cluster_property_set", `crmd-finalization-timeout crmd-integration-timeout
		crmd-transition-delay remove-after-stop`},
	{span{v40, v40}, "primitive|template|group|clone|bundle|rsc_defaults", "meta_attributes", "restart-type"},
	{span{v40, v40}, "op|op_defaults", "meta_attributes", "can_fail role_after_failure"},
}

// oldStacks lists the obsolete values of the cluster-infrastructure property.
var oldStacks = []string{"heartbeat", "openais", "classic openais", "classic openais (with plugin)", "cman"}

// checkObsoleteSetting checks that an nvpair does not use an obsolete name or value.
func (v *validator) checkObsoleteSetting(e *etree.Element) {
	if len(v.above) < 2 {
		return
	}
	set, holder := v.above[len(v.above)-1], v.above[len(v.above)-2]
	name, value := document.Get(e, "name"), document.Get(e, "value")
	for i := range bans {
		b := &bans[i]
		if b.in.has(v.v) && b.set == set.Tag && strings.Contains(b.names, name) &&
			slices.Contains(strings.Split(b.where, "|"), holder.Tag) &&
			slices.Contains(strings.Fields(b.names), name) {
			v.fault(e, fmt.Sprintf("name=%q is no longer allowed here", name))
		}
	}
	if set.Tag != "cluster_property_set" {
		return
	}
	switch {
	case v.v >= v30 && v.v <= v310 && name == "cluster-infrastructure" && slices.Contains(oldStacks, value),
		v.v >= v40 && name == "stonith-action" && value == "poweroff":
		v.fault(e, fmt.Sprintf("value=%q is no longer allowed for %s", value, name))
	case v.v >= v30 && v.v <= v310 && name == "cluster-infrastructure" && !has(e, "value"):
		v.fault(e, "attribute value is missing")
	}
}
