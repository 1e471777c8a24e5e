// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// A Kind is the type of an event.
type Kind string

// These are the kinds of event. Agents receive the value in CRM_alert_kind.
const (
	Node      Kind = "node"
	Fencing   Kind = "fencing"
	Resource  Kind = "resource"
	Attribute Kind = "attribute"
)

// version is the Pacemaker version whose alert interface this package implements.
const version = "2.1.5"

// An Event is an occurrence that may trigger alerts. Env holds the environment variables that are specific to its
// kind.
type Event struct {
	Kind Kind
	Env  map[string]string
}

// NodeEvent returns the event for a node that joined (state "member") or left (state "lost").
func NodeEvent(name string, id uint32, state string) Event {
	return Event{Node, map[string]string{
		"CRM_alert_node":   name,
		"CRM_alert_nodeid": strconv.FormatUint(uint64(id), 10),
		"CRM_alert_desc":   state,
	}}
}

// FencingEvent returns the event for a completed fencing operation. rc is 0 if the fencing succeeded.
func FencingEvent(target, text string, rc int) Event {
	return Event{Fencing, map[string]string{
		"CRM_alert_node": target, "CRM_alert_task": "st_notify_fence", "CRM_alert_desc": text, "CRM_alert_rc": strconv.Itoa(rc),
	}}
}

// AttributeEvent returns the event for a changed node attribute. The value is "" if the attribute was deleted.
func AttributeEvent(node string, id uint32, name, value string) Event {
	return Event{Attribute, map[string]string{
		"CRM_alert_node":            node,
		"CRM_alert_nodeid":          strconv.FormatUint(uint64(id), 10),
		"CRM_alert_attribute_name":  name,
		"CRM_alert_attribute_value": value,
	}}
}

// An Operation is the result of a resource action.
type Operation struct {
	Node, Resource, Task string
	Interval, Took       time.Duration
	RC, TargetRC, Status int
	Text                 string // a description of the result
}

// ResourceEvent returns the event for the result of a resource action. The second return value is false if the
// action was a probe with the expected result, because such probes do not trigger alerts.
func ResourceEvent(o Operation) (e Event, ok bool) {
	ms := func(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	e = Event{Resource, map[string]string{
		"CRM_alert_node": o.Node, "CRM_alert_rsc": o.Resource, "CRM_alert_task": o.Task, "CRM_alert_interval": ms(o.Interval),
		"CRM_alert_rc":        strconv.Itoa(o.RC),
		"CRM_alert_target_rc": strconv.Itoa(o.TargetRC),
		"CRM_alert_status":    strconv.Itoa(o.Status),
		"CRM_alert_exec_time": ms(o.Took), "CRM_alert_desc": o.Text,
	}}
	return e, o.Task != "monitor" || o.Interval > 0 || o.RC != o.TargetRC
}

// A Call is one invocation of an alert agent.
type Call struct {
	ID, Path string
	Env      map[string]string
	Timeout  time.Duration
}

// Calls returns the agent invocations for an event, in configuration order. The argument
// sequence is the event's serial number on this node. Agents may run concurrently, so they
// need that number to put events in order.
func (c Config) Calls(e Event, at time.Time, sequence uint64) []Call {
	var list []Call
	for _, a := range c {
		if !a.isTriggeredBy(e) {
			continue
		}
		env := maps.Clone(e.Env)
		env["CRM_alert_kind"], env["CRM_alert_version"] = string(e.Kind), version
		env["CRM_alert_recipient"] = a.recipient
		env["CRM_alert_node_sequence"] = strconv.FormatUint(sequence, 10)
		env["CRM_alert_timestamp"] = Stamp(a.format, at)
		env["CRM_alert_timestamp_epoch"] = strconv.FormatInt(at.Unix(), 10)
		env["CRM_alert_timestamp_usec"] = fractionalSeconds(at, 6)
		for name, value := range maps.Clone(env) { // older agents read the CRM_notify_ names
			env["CRM_notify_"+strings.TrimPrefix(name, "CRM_alert_")] = value
		}
		maps.Copy(env, a.env)
		list = append(list, Call{ID: a.id, Path: a.path, Env: env, Timeout: a.timeout})
	}
	return list
}

// isTriggeredBy reports whether an event triggers the alert.
//
// There is one special case. If the cluster discards a configuration when partitions merge, it reports this as an
// attribute event. Alerts do not receive attribute events by default, so this particular event is also sent to the
// alerts that select node events.
func (a *alert) isTriggeredBy(e Event) bool {
	if e.Kind != Attribute {
		return a.kinds[e.Kind]
	}
	name := e.Env["CRM_alert_attribute_name"]
	if name == cib.AttrDiscarded && e.Env["CRM_alert_attribute_value"] != "" && a.kinds[Node] {
		return true
	}
	return a.kinds[Attribute] && (a.attributes == nil || a.attributes[name])
}
