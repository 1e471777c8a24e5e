// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A config is the part of a scenario that describes the cluster.
type config struct {
	line        Line // the "cluster" line
	nodes       int
	token       time.Duration // the ring's token timeout
	fencing     string        // "device", "watchdog" or "none"
	fenceTime   time.Duration // how long the fence device takes to act
	fenceLag    time.Duration // the time from the fence device's action to its answer
	bootTime    time.Duration // the time from a reset to the next boot
	startSpread time.Duration // the maximum random delay before a daemon starts
	computeTime time.Duration // the maximum duration of a scheduler run
	latency     time.Duration // the maximum delay of a message
	isFaultless bool          // no step justifies a fencing, even if the cluster's own actions lead to one
	resources   []*resource
	remotes     []Line
	circuits    []*circuit
	devices     []*device // the devices of all circuits
}

// A resource is one primitive, which may be cloned.
type resource struct {
	line   Line
	name   string
	kind   string // "primitive", "vm", "clone", "unique" or "promotable"
	group  string
	bundle string
	guest  string    // the guest node that runs inside the resource
	first  *resource // the resource that must be started or promoted before this one
	beside bool      // this resource is also colocated with its prerequisite

	isContainer bool     // the resource is a container of a bundle
	renamedTo   []string // the IDs that "rename" steps have given the resource

	// endedWithoutStop is set when an instance has crashed or lost power. The cluster cannot notice
	// that at once, so dependent resources may keep running for a while.
	endedWithoutStop bool
	// mayBeDeleted is set once a step has asked for the resource's deletion.
	mayBeDeleted bool
}

func readConfig(s Scenario) *config {
	c := &config{}
	for _, l := range s {
		switch l.Verb {
		case "cluster":
			c.line = l
		case "device":
			c.addCircuit(l)
		case "remote":
			c.remotes = append(c.remotes, l)
		case "bundle":
			c.addBundle(l)
		case "resource":
			c.addResource(l, l.text("name", "r"))
			for i := 2; i <= l.number("copies", 1); i++ {
				c.addResource(l, fmt.Sprintf("%s-%d", l.text("name", "r"), i))
			}
		}
	}
	if len(c.circuits) == 0 {
		c.addCircuit(Line{Verb: "device"})
	}
	l := c.line
	c.nodes = min(max(l.number("nodes", 3), 2), 5)
	c.token = l.duration("token", 800*time.Millisecond)
	c.fencing = l.text("fencing", "device")
	c.fenceTime = l.duration("fence-time", 200*time.Millisecond)
	c.isFaultless = l.text("faults", "") == "none"
	c.fenceLag = l.duration("fence-lag", 0)
	c.bootTime = l.duration("boot-time", 20*time.Second)
	c.startSpread = l.duration("start-spread", 100*time.Millisecond)
	c.computeTime = l.duration("compute-time", 5*time.Millisecond)
	c.latency = l.duration("latency", time.Millisecond)
	return c
}

func (c *config) addResource(l Line, name string) {
	r := &resource{line: l, name: name, kind: l.text("kind", "primitive")}
	if r.kind == "primitive" {
		r.group = l.text("group", "")
	}
	if l.has("bundle") {
		c.putInBundle(r, l.text("bundle", ""))
	}
	if !r.cloned() {
		r.guest = l.text("guest", "")
	}
	for _, o := range c.resources {
		if r.group != "" && o.group == r.group {
			r.first, r.beside = o, true
		}
	}
	if first := c.resource(l.text("after", "")); r.group == "" && first != nil && first.group == "" && !r.cloned() {
		r.first, r.beside = first, l.has("beside")
	}
	c.resources = append(c.resources, r)
}

// resource returns the resource that an instance belongs to, or nil.
func (c *config) resource(instance string) *resource {
	name, _, _ := strings.Cut(instance, ":")
	for _, r := range c.resources {
		if r.name == name || slices.Contains(r.renamedTo, name) {
			return r
		}
	}
	return nil
}

// checks reports whether a guarantee is checked. A scenario with edits that the checkers cannot follow switches G3 or G4
// off, and states its outcome in "expect" steps instead.
func (c *config) checks(guarantee string) bool {
	return !strings.Contains(c.line.text("unchecked", ""), guarantee)
}

// twoNode reports whether the cluster uses the option two_node.
func (c *config) twoNode() bool { return c.nodes == 2 && !c.hasArbiter() }

func (r *resource) cloned() bool { return r.kind != "primitive" && r.kind != "vm" }

// topLevelID returns the ID that constraints use for the resource.
func (r *resource) topLevelID() string {
	switch {
	case r.bundle != "":
		return r.bundle
	case r.cloned():
		return r.name + "-clone"
	}
	return r.id()
}

// id returns the current ID of the resource's primitive.
func (r *resource) id() string {
	if n := len(r.renamedTo); n > 0 {
		return r.renamedTo[n-1]
	}
	return r.name
}

// maxInstances returns how many nodes may run the same instance at once. Instances count as the same if they have the
// same name.
func (r *resource) maxInstances() int {
	if r.kind == "clone" || r.kind == "promotable" {
		return r.line.number("max", 100)
	}
	return 1
}

// duration returns the delay that the scenario adds to an action of the resource.
func (r *resource) duration(action string) time.Duration { return r.line.duration(action, 0) }

// An xmlText builds an XML string.
type xmlText struct{ strings.Builder }

func (x *xmlText) add(format string, args ...any) { fmt.Fprintf(x, format, args...) }

// pair adds an nvpair element, unless the value is empty.
func (x *xmlText) pair(owner, name, value string) {
	if value != "" {
		x.add(`<nvpair id="%s-%s" name="%s" value="%s"/>`, owner, name, name, value)
	}
}

// pairsIn adds an nvpair element for each word of a list such as "clone-min=2 ordered=true".
func (x *xmlText) pairsIn(owner, list string) {
	for word := range strings.FieldsSeq(list) {
		name, value, _ := strings.Cut(word, "=")
		x.pair(owner, name, value)
	}
}

// document returns the CIB that the cluster starts with.
func (c *config) document() string {
	var x xmlText
	x.add(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="10" num_updates="0"><configuration>`)
	c.writeOptions(&x)
	x.add(`<nodes>`)
	for i := 1; i <= c.nodes; i++ {
		name := fmt.Sprint("node", i)
		x.add(`<node id="%d" uname="%s">`, i, name)
		x.add(`</node>`)
	}
	x.add(`</nodes><resources>`)
	c.writeResources(&x)
	x.add(`</resources><constraints>`)
	for _, r := range c.resources {
		c.writeConstraints(&x, r)
	}
	for _, l := range c.remotes {
		c.writeConstraints(&x, &resource{line: l, name: l.text("name", "far"), kind: "primitive", first: c.resource(l.text("after", ""))})
	}
	x.add(`</constraints>`)
	c.writeTopology(&x)
	x.add(`<rsc_defaults><meta_attributes id="defaults">`)
	x.pair("defaults", "resource-stickiness", "100")
	x.add(`</meta_attributes></rsc_defaults>`)
	if c.line.has("record-pending") {
		x.add(`<op_defaults><meta_attributes id="operations">`)
		x.pairsOf("operations", c.line, extraOperationOptions)
		x.add(`</meta_attributes></op_defaults>`)
	}
	x.add(`</configuration><status/></cib>`)
	return x.String()
}

func (c *config) writeOptions(x *xmlText) {
	x.add(`<crm_config><cluster_property_set id="cib-bootstrap-options">`)
	x.pair("option", "stonith-enabled", fmt.Sprint(c.fencing != "none"))
	if c.fencing == "watchdog" {
		x.pair("option", "stonith-watchdog-timeout", "10s")
	}
	for _, name := range []string{"no-quorum-policy", "batch-limit", "node-action-limit", "stonith-action"} {
		x.pair("option", name, c.line.text(name, ""))
	}
	x.pairsOf("option", c.line, extraClusterOptions)
	x.pairsIn("option", c.line.text("options", ""))
	x.add(`</cluster_property_set></crm_config>`)
}

func (c *config) writeResources(x *xmlText) {
	if c.fencing == "device" {
		c.writeDevices(x)
	}
	for _, l := range c.remotes {
		name := l.text("name", "far")
		x.add(`<primitive id="%s" class="ocf" provider="pacemaker" type="remote">`, name)
		x.add(`<instance_attributes id="%s-params">`, name)
		x.pair(name, "reconnect_interval", l.text("reconnect", ""))
		x.add(`</instance_attributes>`)
		if l.has("meta") {
			x.add(`<meta_attributes id="%s-meta">`, name)
			x.pairsIn(name, l.text("meta", ""))
			x.add(`</meta_attributes>`)
		}
		x.add(`<operations><op id="%s-start" name="start" interval="0" timeout="20s"/>`, name)
		x.add(`<op id="%s-monitor" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`, name)
	}
	written := map[string]bool{}
	for _, r := range c.resources {
		switch {
		case r.bundle != "":
			if r == c.containersOf(r.bundle)[0] {
				c.writeBundle(x, r)
			}
		case r.group == "":
			r.write(x)
		case !written[r.group]:
			written[r.group] = true
			x.add(`<group id="%s">`, r.group)
			for _, member := range c.resources {
				if member.group == r.group {
					member.write(x)
				}
			}
			x.add(`</group>`)
		}
	}
}

func (r *resource) write(x *xmlText) {
	if r.cloned() {
		x.add(`<clone id="%s"><meta_attributes id="%[1]s-meta">`, r.topLevelID())
		x.pair(r.topLevelID(), "promotable", fmt.Sprint(r.kind == "promotable"))
		x.pair(r.topLevelID(), "notify", r.line.text("notify", ""))
		x.pair(r.topLevelID(), "priority", r.line.text("priority", ""))
		x.pairsOf(r.topLevelID(), r.line, extraCloneOptions)
		x.pairsIn(r.topLevelID(), r.line.text("clone-meta", ""))
		if r.kind == "unique" {
			x.pair(r.topLevelID(), "globally-unique", "true")
			x.pair(r.topLevelID(), "clone-node-max", "2")
			x.pair(r.topLevelID(), "clone-max", "2")
		} else {
			x.pair(r.topLevelID(), "clone-max", r.line.text("max", ""))
		}
		x.add(`</meta_attributes>`)
		defer x.add(`</clone>`)
	}
	r.writePrimitive(x)
}

func (r *resource) writePrimitive(x *xmlText) {
	x.add(`<primitive id="%s" class="ocf" provider="test" type="Service">`, r.id())
	x.add(`<instance_attributes id="%s-params">`, r.name)
	x.pair(r.name, "name", r.name)
	x.pair(r.name, "size", "0")
	x.add(`</instance_attributes><meta_attributes id="%s-meta">`, r.name)
	for _, name := range []string{"priority", "failure-timeout", "migration-threshold"} {
		x.pair(r.name, name, r.line.text(name, ""))
	}
	x.pair(r.name, "remote-node", r.guest)
	x.pairsOf(r.name, r.line, extraPrimitiveOptions)
	x.pairsIn(r.name, r.line.text("meta", ""))
	if r.kind == "vm" && !r.line.has("allow-migrate") {
		x.pair(r.name, "allow-migrate", "true")
	}
	x.add(`</meta_attributes><operations>`)
	r.writeOperations(x)
	x.add(`</operations></primitive>`)
}

func (r *resource) writeOperations(x *xmlText) {
	delay := r.startDelayAttr("monitor")
	x.add(`<op id="%s-monitor" name="monitor" interval="10s"%s/>`, r.name, r.onFailAttr("monitor", false)+delay)
	if r.kind == "promotable" {
		x.add(`<op id="%s-promoted" name="monitor" interval="9s" role="Promoted"%s/>`, r.name, r.onFailAttr("monitor", true)+delay)
	}
	if interval := r.line.text("second-monitor", ""); interval != "" {
		x.add(`<op id="%s-second" name="monitor" interval="%s"/>`, r.name, interval)
	}
	for _, action := range []string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from"} {
		attrs := r.onFailAttr(action, action == "promote") + r.startDelayAttr(action)
		if d := r.duration(action); d > 0 || attrs != "" {
			timeout := d + 20*time.Second
			x.add(`<op id="%s-%s" name="%[2]s" interval="0" timeout="%dms"%s/>`, r.name, action, timeout.Milliseconds(), attrs)
		}
	}
}

// onFailAttr returns the on-fail attribute of an operation, or "" if it has none. The policy "demote" is valid only for
// operations of the promoted role.
func (r *resource) onFailAttr(action string, isPromoted bool) string {
	policy := r.line.text("on-fail", "")
	applies := action == "monitor" || slices.Contains(strings.Split(r.line.text("on-fail-of", ""), ","), action)
	if policy == "" || !applies || policy == "demote" && !isPromoted {
		return ""
	}
	return fmt.Sprintf(` on-fail="%s"`, policy)
}

func (c *config) writeConstraints(x *xmlText, r *resource) {
	if node := r.line.text("prefer", ""); node != "" && !r.cloned() {
		x.add(`<rsc_location id="prefer-%s" rsc="%s" node="%s" score="200"/>`, r.name, r.topLevelID(), node)
	}
	if policy := r.line.text("ticket", ""); policy != "" {
		x.add(`<rsc_ticket id="ticket-%s" rsc="%s" ticket="site" loss-policy="%s"/>`, r.name, r.topLevelID(), policy)
	}
	if r.first == nil || r.group != "" {
		return
	}
	action, role := "start", "Started"
	if r.first.kind == "promotable" {
		action, role = "promote", "Promoted"
	}
	x.add(`<rsc_order id="order-%s" first="%s" first-action="%s" then="%s" then-action="start"/>`,
		r.name, r.first.topLevelID(), action, r.topLevelID())
	if r.beside {
		x.add(`<rsc_colocation id="beside-%s" rsc="%s" with-rsc="%s" with-rsc-role="%s" score="INFINITY"/>`,
			r.name, r.topLevelID(), r.first.topLevelID(), role)
	}
}
