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
	"github.com/quorate/quorate/internal/fenceparam"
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

// Answers reports whether the result of a status action shows that the device can fence the queried
// node. That is true if the device reported the node as powered on (exit code 0) or powered off
// (exit code 2).
func Answers(r agents.Result) bool {
	return r.Status == agents.StatusDone && (r.Exit == agents.OK || r.Exit == agents.InvalidParam)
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
func Input(c Call, o fenceparam.Options, i Info) ([]byte, error) {
	lines := []string{"action=" + o.Verb(c.Action)}
	own := map[string]string{}
	for k, v := range c.Params {
		if !fenceparam.IsInternal(k) {
			own[k] = v
		}
	}
	if c.Target != "" {
		lines = append(lines, "nodename="+c.Target)
		if c.NodeID != 0 {
			lines = append(lines, "nodeid="+strconv.FormatUint(uint64(c.NodeID), 10))
		}
		args := targetArguments(o, i)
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
func (c Call) SelectsTarget(o fenceparam.Options, i Info) bool {
	args := targetArguments(o, i)
	if o.HostArgument == "" && len(args) > 0 {
		args = []string{"plug", "port"} // Agents accept either name.
	}
	return !fenceparam.IsPlugin(c.Agent) && len(args) > 0 && !slices.ContainsFunc(args, c.hasFixed)
}

// targetArguments returns the names of the parameters that pass the target's port to the agent. Agents ignore
// parameters that they do not know.
func targetArguments(o fenceparam.Options, i Info) []string {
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

func (c Call) hasFixed(param string) bool { return fenceparam.IsFixed(c.Params, param) }
