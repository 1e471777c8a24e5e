// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/metadata"
)

// Info is the part of a fence agent's metadata that the cluster uses.
type Info struct {
	// Target is the name of the parameter that identifies the node to fence: "plug",
	// "port" or "".
	Target string
	// Actions lists the actions that the agent supports.
	Actions []string
	// OnAutomatic is set if a node must be unfenced when it joins. OnTarget is set if the unfencing
	// must run on the node that is being unfenced. Both fields come from the agent's metadata for
	// the "on" (unfence) action.
	OnAutomatic, OnTarget bool
	// Undescribed is set if the agent's metadata is unavailable. The node to fence is then
	// passed in both the "plug" and the "port" parameter.
	Undescribed bool
}

// InfoOf extracts an Info from an agent's metadata.
func InfoOf(a metadata.Agent) Info {
	var i Info
	for _, name := range []string{"plug", "port"} {
		if i.Target == "" && a.HasParameter(name) {
			i.Target = name
		}
	}
	for _, act := range a.Actions {
		i.Actions = append(i.Actions, act.Name)
		if act.Name == "on" {
			i.OnAutomatic, i.OnTarget = act.Automatic, act.OnTarget
		}
	}
	return i
}

// Supports reports whether the agent supports the action.
func (i Info) Supports(action string) bool { return slices.Contains(i.Actions, action) }

// Check returns the method for determining which nodes the device can fence. If
// pcmk_host_check is not set, the method is derived from the other options and the
// agent's actions.
func (o Options) Check(i Info) HostCheck {
	switch {
	case o.HostCheck != "":
		return o.HostCheck
	case len(o.HostList) > 0 || len(o.HostMap) > 0:
		return StaticList
	case i.Supports("list"):
		return DynamicList
	case i.Supports("status"):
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
	check := o.Check(Info{})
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

// Answers reports whether the result of a status action shows that the device can fence the queried
// node. That is true if the device reported the node as powered on (exit code 0) or powered off
// (exit code 2).
func Answers(r agents.Result) bool {
	return r.Status == agents.StatusDone && (r.Exit == agents.OK || r.Exit == agents.InvalidParam)
}

// Remap returns the action to run on the fence device. It replaces reboot with off if the
// device does not support reboot.
func (o Options) Remap(action string, i Info) string {
	if action == "reboot" && o.verbs["reboot"] == "" && !i.Supports("reboot") {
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

// MayRetry reports whether a failed action should be retried. An action is retried if it
// did not time out, it has attempts left, and at least 30% of its timeout remains.
func MayRetry(tried, tries int, left, total time.Duration, last agents.Result) bool {
	if last.Status == agents.StatusDone && last.Exit == agents.OK {
		return false
	}
	switch last.Status {
	case agents.StatusTimeout, agents.StatusCancelled, agents.StatusNotInstalled, agents.StatusInvalid:
		return false
	}
	return tried < tries && left*10 >= total*3
}

// Input returns the standard input for a fence agent: the action, the target's name, ID
// and port, and the device's parameters.
func Input(c Call, o Options, i Info) ([]byte, error) {
	lines := []string{"action=" + o.Verb(c.Action)}
	own := map[string]string{}
	for k, v := range c.Params {
		if !isInternalParam(k) {
			own[k] = v
		}
	}
	if c.Target != "" {
		lines = append(lines, "nodename="+c.Target)
		if c.NodeID != 0 {
			lines = append(lines, "nodeid="+strconv.FormatUint(uint64(c.NodeID), 10))
		}
		args := o.targetArguments(i)
		if slices.Contains(args, "plug") || slices.Contains(args, "port") {
			// Agents treat the parameters "plug" and "port" as synonyms. Remove each of these parameters unless it
			// is configured with a fixed value. A placeholder such as port=dynamic must not reach the agent,
			// because it would override the target in the "plug" parameter.
			maps.DeleteFunc(own, func(k, _ string) bool { return (k == "plug" || k == "port") && !c.hasFixed(k) })
		}
		if !slices.ContainsFunc(args, c.hasFixed) {
			for _, arg := range args {
				own[arg] = o.Port(c.Target)
			}
		}
	}
	names := make([]string, 0, len(own))
	for k := range own {
		names = append(names, k)
	}
	slices.Sort(names)
	for _, k := range names {
		lines = append(lines, k+"="+own[k])
	}
	for _, l := range lines {
		if strings.ContainsAny(l, "\n\x00") {
			name, _, _ := strings.Cut(l, "=")
			return nil, fmt.Errorf("fence: the value of parameter %q contains a newline or a NUL byte", name)
		}
	}
	return []byte(strings.Join(lines, "\n") + "\n"), nil
}

// SelectsTarget reports whether the fence agent is told which node to fence, and picks the outlet or machine
// accordingly. If the result is false, the device might act on the same machine for every target. The result is always
// false for a cluster-glue plugin, because many plugins ignore the target's name.
func (c Call) SelectsTarget(o Options, i Info) bool {
	args := o.targetArguments(i)
	if o.HostArgument == "" && len(args) > 0 {
		args = []string{"plug", "port"} // Agents accept either name.
	}
	return !isPlugin(c.Agent) && len(args) > 0 && !slices.ContainsFunc(args, c.hasFixed)
}

// FixedPlug returns the name of the device parameter that hard-codes the outlet or machine to fence, as in plug=3.
// It returns "" if no parameter is hard-coded in this way. It always returns "" for a cluster-glue plugin, because
// a plugin's "port" parameter is usually a network port.
func (c Call) FixedPlug(o Options) string {
	args := o.targetArguments(Info{Undescribed: true})
	if at := slices.IndexFunc(args, c.hasFixed); at >= 0 && !isPlugin(c.Agent) {
		return args[at]
	}
	return ""
}

// hasFixed reports whether the device's configuration gives a parameter the same value for every target.
func (c Call) hasFixed(param string) bool {
	v, set := c.Params[param]
	return set && !isInternalParam(param) && !strings.EqualFold(v, "dynamic")
}

// targetArguments returns the names of the parameters that pass the target's port to the agent. Agents ignore
// parameters that they do not know.
func (o Options) targetArguments(i Info) []string {
	switch {
	case strings.EqualFold(o.HostArgument, "none"):
		return nil
	case o.HostArgument != "":
		return []string{o.HostArgument}
	case i.Undescribed:
		return []string{"plug", "port"}
	case i.Target != "":
		return []string{i.Target}
	}
	return nil
}

// isInternalParam reports whether a parameter is meant for the cluster rather than the
// agent.
func isInternalParam(name string) bool {
	switch name {
	case "", "action", "provides", "stonith-timeout", "crm_feature_set":
		return true
	}
	return strings.HasPrefix(name, "pcmk_") || strings.HasPrefix(name, "CRM_meta_") || strings.Contains(name, "=")
}
