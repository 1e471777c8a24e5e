// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import (
	"slices"
	"strings"
	"time"
)

// Check returns the method for determining which nodes the device can fence. If
// pcmk_host_check is not set, the method is derived from the other options and the
// agent's actions.
func (o Options) Check(actions []string) HostCheck {
	switch {
	case o.HostCheck != "":
		return o.HostCheck
	case len(o.HostList) > 0 || len(o.HostMap) > 0:
		return StaticList
	case slices.Contains(actions, "list"):
		return DynamicList
	case slices.Contains(actions, "status"):
		return StatusCheck
	}
	return NoCheck
}

// Port returns the name by which the device knows a node.
func (o Options) Port(node string) string {
	if p := o.HostMap[strings.ToLower(node)]; p != "" {
		return p
	}
	return node
}

// Hosts returns the sorted names of the nodes in the host list and the host map.
func (o Options) Hosts() []string {
	names := slices.Clone(o.HostList)
	for node := range o.HostMap { // the order does not matter, because the result is sorted below
		if !containsFold(names, node) {
			names = append(names, node)
		}
	}
	slices.Sort(names)
	return names
}

// InStatic reports whether the node is in the configured host list or host map.
func (o Options) InStatic(node string) bool {
	if _, ok := o.HostMap[strings.ToLower(node)]; ok {
		return true
	}
	return containsFold(o.HostList, node)
}

// Excludes reports whether the device's parameters forbid using the device to fence a node. If a host list is
// configured, the device may fence only the listed nodes, even with pcmk_host_check=status. A status query is not a
// reliable check: some devices control a single machine, and report that machine's status no matter which node the
// query names.
func (o Options) Excludes(node string) bool {
	check := o.Check(nil)
	return (check == StaticList || check == StatusCheck && len(o.HostList) > 0) && !o.InStatic(node)
}

// InDynamic reports whether a node appears in the output of the device's "list" action. The node can be listed either
// by its name or by its port.
func (o Options) InDynamic(node string, listed []string) bool {
	return containsFold(listed, node) || containsFold(listed, o.Port(node))
}

func containsFold(list []string, s string) bool {
	return slices.ContainsFunc(list, func(e string) bool { return strings.EqualFold(e, s) })
}

// Remap returns the action to run on the fence device. It replaces reboot with off if the
// device does not support reboot.
func (o Options) Remap(action string, actions []string) string {
	if action == "reboot" && o.verbs["reboot"] == "" && !slices.Contains(actions, "reboot") {
		return "off"
	}
	return action
}

// Verb returns the device's name for an action, as set by pcmk_ACTION_action.
func (o Options) Verb(action string) string {
	if v := o.verbs[action]; v != "" {
		return v
	}
	return action
}

// Timeout returns the timeout that is configured for an action on this device. If none is configured, it returns the
// default timeout def. If the "reboot" action has no configured timeout, Timeout returns the longer of def and the
// timeout of "off". The reason is that "off" might run in place of the reboot.
func (o Options) Timeout(action string, def time.Duration) time.Duration {
	if d := o.timeouts[action]; d > 0 {
		return d
	}
	if action == "reboot" {
		return max(def, o.timeouts["off"])
	}
	return def
}

// Retries returns the total number of attempts for an action, which is at least 1.
func (o Options) Retries(action string) int {
	if n, ok := o.retries[action]; ok {
		return max(1, n)
	}
	return DefaultRetries
}

// Delay returns the minimum and maximum time to wait before the device fences a node. The
// caller picks a delay in that range. Only the "off" and "reboot" actions are delayed.
func (o Options) Delay(action, node string) (base, most time.Duration) {
	if action != "off" && action != "reboot" {
		return 0, 0
	}
	base = o.delayBase
	if d, ok := o.delays[strings.ToLower(node)]; ok {
		base = d
	}
	most = o.DelayMax
	if most == 0 {
		return base, base
	}
	return min(base, most), most
}
