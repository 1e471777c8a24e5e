// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/internal/value"
)

// DefaultTimeoutMS is the timeout of an operation that has none configured.
const DefaultTimeoutMS = 20000

// IsProbe reports whether an operation is a probe, that is, a non-recurring monitor.
func IsProbe(task string, intervalMS uint) bool { return task == "monitor" && intervalMS == 0 }

// Operations returns the configured operations of the resource.
func (r *Resource) Operations() []*etree.Element {
	var out []*etree.Element
	for op := range document.Children(r.ops, "op") {
		out = append(out, op)
	}
	return out
}

// Enabled reports whether a configured operation is enabled.
func Enabled(op *etree.Element) bool {
	v, has := document.Lookup(op, "enabled")
	b, ok := value.Bool(v)
	return !has || !ok || b
}

// IntervalMS returns the interval of a configured operation in milliseconds.
func IntervalMS(op *etree.Element) uint { return millis(document.Get(op, "interval")) }

// millis parses a duration and returns it in milliseconds. An invalid duration is treated as 0.
func millis(s string) uint {
	d, _ := value.Duration(s)
	return uint(d.Milliseconds())
}

// Operation returns the op element for a task and an interval, or nil.
func (r *Resource) Operation(task string, intervalMS uint, disabledToo bool) *etree.Element {
	if op := r.exactOperation(task, intervalMS, disabledToo); op != nil {
		return op
	}
	if task == "migrate_to" || task == "migrate_from" {
		return r.exactOperation("migrate", 0, disabledToo)
	}
	return nil
}

func (r *Resource) exactOperation(task string, intervalMS uint, disabledToo bool) *etree.Element {
	for op := range document.Children(r.ops, "op") {
		if (disabledToo || Enabled(op)) && IntervalMS(op) == intervalMS && document.Get(op, "name") == task {
			return op
		}
	}
	return nil
}

// Params returns a resource's instance attributes as evaluated for node n, which may be nil. The
// caller must not modify the map.
func (c *Cluster) Params(r *Resource, n *Node) map[string]string {
	if !r.paramsVary() {
		n = nil
	}
	if p := r.params[n]; p != nil {
		return p
	}
	in := c.ruleInput()
	if n != nil {
		in.Node = n.Attrs
	}
	p := map[string]string{}
	for h := r; h != nil; h = h.Parent {
		rule.Blocks(h.attributeSets(), "instance_attributes", "", in, p)
	}
	if r.params == nil {
		r.params = map[*Node]map[string]string{}
	}
	r.params[n] = p
	return p
}

// paramsVary reports whether the resource's instance attributes have rules and can therefore differ
// between nodes.
func (r *Resource) paramsVary() bool {
	for h := r; h != nil; h = h.Parent {
		for set := range document.Children(h.attributeSets(), "instance_attributes") {
			if document.Child(set, "rule") != nil {
				return true
			}
		}
	}
	return false
}

// OpParams returns the instance attributes of an operation, or nil if it has none.
func (c *Cluster) OpParams(op *etree.Element, n *Node) map[string]string {
	if document.Child(op, "instance_attributes") == nil {
		return nil
	}
	p := map[string]string{}
	in := c.ruleInput()
	if n != nil {
		in.Node = n.Attrs
	}
	rule.Blocks(op, "instance_attributes", "", in, p)
	return p
}

// OpMeta returns the meta-attributes of an operation. The timeout, interval and start delay are
// converted to milliseconds.
func (c *Cluster) OpMeta(r *Resource, n *Node, task string, intervalMS uint, op *etree.Element) map[string]string {
	meta := map[string]string{}
	in := c.ruleInput()
	class := document.Get(r.XML, "class")
	in.Class, in.Provider, in.Type = class, document.Get(r.XML, "provider"), document.Get(r.XML, "type")
	in.Op, in.IntervalMS = task, intervalMS
	if op != nil {
		rule.Blocks(op, "meta_attributes", "", in, meta)
		for _, a := range op.Attr {
			meta[a.Key] = a.Value
		}
		delete(meta, "can_fail")
		delete(meta, "role_after_failure")
	}
	if _, has := meta["timeout"]; !has && IsProbe(task, intervalMS) {
		if m := r.mostFrequentMonitor(); m != nil {
			if v, ok := document.Lookup(m, "timeout"); ok {
				meta["timeout"] = v
			}
		}
	}
	c.applyOpDefaults(task, in, meta)
	delete(meta, "id")
	if intervalMS > 0 {
		meta["interval"] = strconv.FormatUint(uint64(intervalMS), 10)
	} else {
		delete(meta, "interval")
	}
	if hasCap(class, capFenceParams) && (task == "start" || IsProbe(task, intervalMS)) {
		if v, ok := c.Params(r, n)["pcmk_monitor_timeout"]; ok {
			meta["timeout"] = v
		}
	}
	if r.Is(Removed) && r.Parent == nil && (task == "stop" || task == "demote") {
		if ms := c.StopTimeoutMS(r); ms > millis(meta["timeout"]) {
			meta["timeout"] = strconv.FormatUint(uint64(max(ms, DefaultTimeoutMS)), 10) + "ms"
		}
	}
	meta["timeout"] = timeoutMS(meta["timeout"])
	c.checkOnFail(r, task, op, meta)
	c.normalizeStartDelay(meta, intervalMS)
	return meta
}

// applyOpDefaults adds the values of op_defaults to the meta-attributes of an operation. Unlike in Pacemaker, a stop or
// demotion does not get on-fail=ignore from there, because the resource would then start or be promoted on a second node.
func (c *Cluster) applyOpDefaults(task string, in *rule.Input, meta map[string]string) {
	_, hasOwn := meta["on-fail"]
	rule.Blocks(c.opDefaults, "meta_attributes", "", in, meta)
	if !hasOwn && (task == "stop" || task == "demote") && meansIgnore(meta["on-fail"]) {
		delete(meta, "on-fail")
	}
}

// meansIgnore reports whether an on-fail value is "ignore" or its old alias "nothing".
func meansIgnore(onFail string) bool {
	return strings.EqualFold(onFail, "ignore") || strings.EqualFold(onFail, "nothing")
}

func timeoutMS(s string) string {
	ms := millis(s)
	if ms == 0 {
		ms = DefaultTimeoutMS
	}
	return strconv.FormatUint(uint64(min(ms, math.MaxInt32)), 10)
}

// normalizeStartDelay converts start-delay to milliseconds, or computes it from interval-origin.
func (c *Cluster) normalizeStartDelay(meta map[string]string, intervalMS uint) {
	if v, has := meta["start-delay"]; has {
		meta["start-delay"] = strconv.FormatUint(uint64(min(millis(v), math.MaxInt32)), 10)
		return
	}
	v, has := meta["interval-origin"]
	sec := int64(intervalMS / 1000)
	if !has || sec == 0 {
		return
	}
	origin, err := iso8601.ParseTime(v, c.Now.Location(), c.Now)
	if err != nil {
		c.errorf("ignoring 'interval-origin' because '%s' is not valid", v)
		return
	}
	d := (c.Now.Unix() - origin.Unix()) % sec
	if d <= 0 {
		d = -d
	} else {
		d = sec - d
	}
	meta["start-delay"] = strconv.FormatInt(d*1000, 10)
}

func (r *Resource) mostFrequentMonitor() *etree.Element {
	var best *etree.Element
	least := uint(math.MaxUint32)
	for op := range document.Children(r.ops, "op") {
		ms := IntervalMS(op)
		if document.Get(op, "name") == "monitor" && ms > 0 && Enabled(op) && ms < least {
			best, least = op, ms
		}
	}
	return best
}

// checkOnFail removes an on-fail value that is not allowed for the operation. For demote and lrm_delete operations, it
// also sets the implied on-fail value.
func (c *Cluster) checkOnFail(r *Resource, task string, op *etree.Element, meta map[string]string) {
	v, has := meta["on-fail"]
	switch task {
	case "stop":
		switch strings.ToLower(v) {
		case "standby", "demote", "stop":
			c.errorf("resetting 'on-fail' for %s stop action to default value because '%s' is not allowed for stop",
				r.ID, v)
			delete(meta, "on-fail")
		}
		return
	case "demote":
		if !has {
			for o := range document.Children(r.ops, "op") {
				f, ok := document.Lookup(o, "on-fail")
				if ok && isPromotedMonitor(o) && Enabled(o) && isInheritedByDemote(f) {
					meta["on-fail"] = f
				}
			}
			return
		}
	case "lrm_delete":
		meta["on-fail"] = "ignore"
		return
	}
	if strings.EqualFold(v, "demote") && document.Get(op, "name") != "promote" && !isPromotedMonitor(op) {
		c.errorf("resetting 'on-fail' for %s %s action to default value because 'demote' is not allowed for it", r.ID,
			task)
		delete(meta, "on-fail")
	}
}

// isInheritedByDemote reports whether the demote operation inherits the given on-fail value
// from the promoted role's monitor. Unlike in Pacemaker, "ignore" is not inherited, because
// the cluster could promote a second instance if it ignored a failed demotion.
func isInheritedByDemote(onFail string) bool {
	return !meansIgnore(onFail) && !strings.EqualFold(onFail, "demote")
}

func isPromotedMonitor(op *etree.Element) bool {
	return document.Get(op, "name") == "monitor" && ParseRole(document.Get(op, "role")) == RolePromoted &&
		IntervalMS(op) > 0
}

// ActionRequires returns the condition, such as quorum or fencing, that must be met before
// the task may run. Only start and promote have such conditions.
func (r *Resource) ActionRequires(task string) Requires {
	switch {
	case task != "start" && task != "promote":
		return RequiresNothing
	case r.Is(NeedsFencing):
		return RequiresFencing
	case r.Is(NeedsQuorum):
		return RequiresQuorum
	}
	return RequiresNothing
}

// OnFailOf returns the on-fail policy of an operation that has the given meta-attributes.
func (c *Cluster) OnFailOf(r *Resource, task string, intervalMS uint, meta map[string]string) OnFail {
	v, has := meta["on-fail"]
	reset := r.Is(IsConnection) && c.FindNode(r.ID).IsRemote() && !IsProbe(task, intervalMS) && task != "start"
	if !reset || r.Is(Managed) {
		switch f, ok := c.parseOnFail(r, v, has); {
		case ok && f == OnFailIgnore && r.Is(IsConnection) && task != "lrm_delete" && task != "stop" && c.IsRunByQuorate():
			c.warnf("on-fail=ignore has no effect on the connection %s, "+
				"because the cluster must recover a failed connection before it can monitor or stop resources on "+
				"the remote node", r.ID)
		case ok && (f == OnFailFence || f == OnFailStandby) && r.Is(IsConnection) && task != "stop" && c.IsRunByQuorate():
			c.warnf("on-fail=%s has no effect on the connection %s, "+
				"because it would apply not to the remote node but to the cluster node that hosts the connection", v, r.ID)
		case ok && f == OnFailIgnore && task == "migrate_to" && c.IsRunByQuorate():
			c.warnf("on-fail=ignore has no effect on migrate_to of %s, because the migration cannot continue after it has failed", r.ID)
		case ok:
			return f
		}
	}
	switch {
	case r.Launcher != nil:
		return OnFailRestartContainer
	case reset && r.Is(Managed):
		return OnFailResetRemote
	case reset:
		return OnFailStop
	case task == "stop" && c.Options.FencingEnabled:
		return OnFailFence
	case task == "stop":
		return OnFailBlock
	}
	return OnFailRestart
}

func (c *Cluster) parseOnFail(r *Resource, v string, has bool) (OnFail, bool) {
	switch strings.ToLower(v) {
	case "block":
		return OnFailBlock, true
	case "fence":
		if !c.Options.FencingEnabled {
			c.errorf("resetting 'on-fail' of %s to 'stop' because 'fence' is not valid when fencing is disabled", r.ID)
			return OnFailStop, true
		}
		return OnFailFence, true
	case "standby":
		return OnFailStandby, true
	case "ignore", "nothing":
		return OnFailIgnore, true
	case "migrate":
		return OnFailBan, true
	case "stop":
		return OnFailStop, true
	case "restart":
		return OnFailRestart, true
	case "restart-container":
		return OnFailRestartContainer, r.Launcher != nil
	case "demote":
		return OnFailDemote, true
	}
	if has {
		c.errorf("using default 'on-fail' of %s because '%s' is not valid", r.ID, v)
	}
	return 0, false
}

// RoleAfterFailure returns the role that the resource should have after the task has failed.
func (r *Resource) RoleAfterFailure(task string, f OnFail) Role {
	switch {
	case f == OnFailStop, f == OnFailResetRemote && r.ReconnectMS != 0:
		return RoleStopped
	case task == "promote":
		return RoleUnpromoted
	}
	return RoleStarted
}

// unixAttr parses an attribute that holds a Unix time in seconds.
func unixAttr(e *etree.Element, name string) (time.Time, bool) {
	n, ok := value.Int(document.Get(e, name))
	return time.Unix(n, 0), ok
}

func intAttr(e *etree.Element, name string, def int) int {
	n, ok := value.Int(document.Get(e, name))
	if !ok {
		return def
	}
	return int(min(max(n, math.MinInt32), math.MaxInt32))
}

func uintAttr(e *etree.Element, name string) uint {
	return uint(max(intAttr(e, name, 0), 0))
}
