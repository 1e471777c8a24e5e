// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/topology"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/pengine/status"
)

// Problems returns a one-line warning for each mistake in the fencing configuration: invalid parameter values,
// unknown node names, and topology levels that lack a device or have a dangerous order.
func Problems(root *etree.Element, now time.Time) []string {
	c, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		return nil
	}
	devices := Registered(root, now, "")
	var list []string
	for _, d := range devices {
		list = append(list, d.problems(c)...)
		list = append(list, d.warnIgnoredHosts(c)...)
	}
	return slices.Concat(list, topologyProblems(c, devices), levelOrderProblems(c, devices),
		heuristicLevelProblems(c, devices))
}

// UnusedDevices returns one line for each hazard that keeps the cluster from using a configured fence device.
func UnusedDevices(root *etree.Element, now time.Time) (list []string) {
	for _, b := range hazard.Bars(root, now) {
		if text := b.String(); !b.OnlyOff && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}

func (d *Device) problems(c *status.Cluster) []string {
	var list []string
	if _, err := fenceparam.ParseOptions(d.Params); err != nil {
		for line := range strings.Lines(err.Error()) {
			list = append(list, d.ID+": "+strings.TrimPrefix(strings.TrimSpace(line), "fence: "))
		}
	}
	for _, name := range []string{"pcmk_host_list", "pcmk_host_map", "pcmk_delay_base"} {
		if strings.ContainsAny(d.Params[name], `"'`) {
			list = append(list, d.ID+": "+name+" has quotation marks, "+
				"which are treated as part of the node names; remove the quotation marks")
		}
	}
	switch action := d.Params["action"]; {
	case action == "off" && d.Options.Verb("reboot") == "off":
		list = append(list, d.ID+": action=off is deprecated; use pcmk_reboot_action=off")
	case action != "" && action != "reboot":
		list = append(list, d.ID+": the 'action' parameter is ignored; use pcmk_reboot_action or pcmk_off_action")
	}
	for _, name := range d.Options.HostList {
		list = append(list, warnUnknownNode(c, d.ID+": pcmk_host_list", name)...)
	}
	for _, name := range slices.Sorted(maps.Keys(d.Options.HostMap)) {
		list = append(list, warnUnknownNode(c, d.ID+": pcmk_host_map", name)...)
	}
	return list
}

// warnIgnoredHosts returns a warning if the cluster would not follow the device's configured host list. For
// example, another parameter might cause the device to be used for nodes that are not in the list.
func (d *Device) warnIgnoredHosts(c *status.Cluster) []string {
	if check := d.Options.HostCheck; len(d.Options.HostList) > 0 && (check == fenceparam.NoCheck || check == fenceparam.DynamicList) {
		return []string{fmt.Sprintf("%s: pcmk_host_list is ignored with pcmk_host_check=%s, so the device may be used for "+
			"other nodes too: remove one of the two parameters", d.ID, check)}
	}
	for _, name := range slices.Sorted(maps.Keys(d.Options.HostMap)) {
		isListed := slices.ContainsFunc(d.Options.HostList, func(listed string) bool { return strings.EqualFold(listed, name) })
		if len(d.Options.HostList) > 0 && !isListed {
			return []string{fmt.Sprintf("%s is also used for %s, which is in pcmk_host_map but not in pcmk_host_list: "+
				"name the same nodes in both parameters", d.ID, name)}
		}
	}
	// The DC selects the devices before it knows which node will run them. It therefore ignores parameters that
	// depend on a rule with a node attribute expression.
	r := c.FindResource(d.ID, status.MatchBasename)
	if r == nil {
		return nil
	}
	for set := range document.Children(r.XML, "instance_attributes") {
		if len(slices.Collect(document.All(set, "expression"))) == 0 {
			continue
		}
		for pair := range document.Children(set, "nvpair") {
			name := document.Get(pair, "name")
			o, _ := fenceparam.ParseOptions(map[string]string{name: document.Get(pair, "value")})
			if at := slices.IndexFunc(o.Hosts(), d.Options.Excludes); at >= 0 {
				return []string{fmt.Sprintf("%s is never used for %s, because %s lists that node only in an "+
					"attribute set that has a rule: define a separate device for the node", d.ID, o.Hosts()[at], name)}
			}
		}
	}
	return nil
}

// warnUnknownNode returns a warning if no node has the given name. It returns no warning if the
// CIB has no nodes yet.
func warnUnknownNode(c *status.Cluster, where, name string) []string {
	if len(c.Nodes) == 0 || c.FindNode(name) != nil || strings.ContainsAny(name, `"'`) {
		return nil
	}
	return []string{fmt.Sprintf("%s names %s, which is not a node: %s", where, name, describeNodes(c))}
}

func describeNodes(c *status.Cluster) string {
	const shown = 20
	var names []string
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	if more := len(names) - shown; more > 0 {
		names = append(names[:shown], fmt.Sprintf("%d more", more))
	}
	return "the nodes are " + strings.Join(names, ", ")
}

// UnknownNode returns a message that lists the known nodes if no node has the given name. Otherwise it returns "".
func UnknownNode(root *etree.Element, name string) string {
	c, err := status.Unpack(root, status.Settings{})
	if err != nil || len(c.Nodes) == 0 || c.FindNode(name) != nil {
		return ""
	}
	return fmt.Sprintf("there is no node named %s: %s", name, describeNodes(c))
}

// Hint explains why the configuration makes it impossible to fence a node, or returns "". If no node has the given
// name, the hint lists the known nodes. If no level is usable, the hint names the devices that are unsafe or missing.
func Hint(root *etree.Element, devices []Device, action, name string) string {
	if text := UnknownNode(root, name); text != "" || root == nil {
		return text
	}
	if len(LevelsTo(action, root, devices, name)) > 0 {
		return ""
	}
	if why := whyBarred(root, devices, action, name); why != "" {
		return why
	}
	levels, _ := topology.Of(root, name)
	var missing []string
	for _, l := range levels {
		missing = append(missing, slices.DeleteFunc(l.Devices, func(id string) bool {
			return slices.ContainsFunc(devices, func(d Device) bool { return d.ID == id })
		})...)
	}
	if len(missing) == 0 {
		return ""
	}
	return "no level of fencing-topology is usable, because these devices are missing or stopped: " +
		strings.Join(missing, ", ")
}

// whyBarred explains why the first of a node's unsafe levels is not used, or returns "".
func whyBarred(root *etree.Element, devices []Device, action, name string) string {
	for _, level := range configuredLevels(root, devices, name) {
		if bars := barsOf(level, action, name); len(bars) > 0 {
			return bars[0].String()
		}
	}
	return ""
}

func topologyProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for l := range document.Children(document.At(c.Root, "configuration", "fencing-topology"), "fencing-level") {
		where := "fencing level " + document.ID(l)
		if target := document.Get(l, "target"); target != "" {
			list = append(list, warnUnknownNode(c, where, target)...)
		}
		if _, err := topology.Pattern(l); err != nil {
			list = append(list, fmt.Sprintf("%s has an invalid target-pattern; correct it: %v", where, err))
		}
		for _, id := range topology.Devices(l) {
			if !slices.ContainsFunc(devices, func(d Device) bool { return d.ID == id }) {
				list = append(list, fmt.Sprintf("%s is never used, because fence device %s does not exist or is stopped", where, id))
			}
		}
	}
	return list
}
