// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

// A device is a fence device in the converted cluster. In cluster.conf, several nodes can refer to the same
// <fencedevice> element but pass different parameters to it. Each distinct set of parameters then becomes a
// separate device.
type device struct {
	*plan.Fence
	source  *etree.Element
	targets []string
	ports   map[string][]string
	delays  map[string]time.Duration
}

type fencer struct {
	*converter
	devices []*device
	delay   time.Duration // the value of post_fail_delay
}

func (c *converter) convertFencing() {
	daemon := c.section("fence_daemon")
	f := fencer{converter: c, delay: c.duration(daemon, "post_fail_delay")}
	if wait := c.duration(daemon, "post_join_delay"); wait > 0 {
		c.Options.Set("dc-deadtime", wait, c.withLocation(daemon, "post_join_delay"))
	}
	if c.flag(daemon, "clean_start", false) {
		c.Options.Set("startup-fencing", false, c.withLocation(daemon, "clean_start"))
		c.Warnf(c.locationOf(daemon), "clean_start becomes startup-fencing=false: "+
			"a node that is absent at startup is assumed to be off and is not fenced, although it may be running services")
	}
	for _, e := range c.findAll(c.root, "fencedevices", "fencedevice") {
		if isManualFencing(e) {
			c.markRead(e, "name", "agent")
			c.Warnf(c.locationOf(e), "fence_manual is not converted to a fence device: if fencing is enabled, "+
				"confirm that a node is off with stonith_admin --confirm NODE")
		}
	}
	unfenced := slices.DeleteFunc(c.findAll(c.root, "clusternodes", "clusternode"), f.convertNodeMethods)
	for _, d := range f.devices {
		c.Fences = append(c.Fences, d.finish())
	}
	c.Options.Set("stonith-enabled", len(c.Fences) > 0, "fencing is enabled only if cluster.conf has a fence device")
	if len(c.Fences) == 0 {
		c.Warnf(c.locationOf(nil), "there is no fence device, so fencing is disabled: "+
			"the services of a lost node start elsewhere immediately. Under cman, recovery waited for an administrator. "+
			"Shared disks are not protected")
		c.blockInsteadOfFencing()
		return
	}
	for _, e := range unfenced {
		c.Warnf(c.locationOf(e), "no fence device for %s: if that node is lost, "+
			"its services are not recovered until you run stonith_admin --confirm %[1]s", c.text(e, "name"))
	}
}

func (c *converter) blockInsteadOfFencing() {
	for _, s := range c.Services {
		for _, r := range s.Members {
			if r.Stop.OnFail == "fence" {
				r.Stop.OnFail = "block"
				c.Warnf(c.locationOf(nil),
					"self_fence of %s has no effect without a fence device: if that resource fails to stop, service %s is blocked",
					r.ID, s.ID)
			}
		}
	}
}

func isManualFencing(e *etree.Element) bool { return e.SelectAttrValue("agent", "") == "fence_manual" }

// convertNodeMethods converts a node's fence methods and reports whether the node can be fenced.
func (f *fencer) convertNodeMethods(e *etree.Element) bool {
	var levels []plan.FenceLevel
	name := f.text(e, "name")
	for _, method := range f.findAll(e, "fence", "method") {
		level := plan.FenceLevel{Target: name, Index: len(levels) + 1, Why: f.withLocation(method, "method "+f.text(method, "name"))}
		uses := f.findAll(method, "device")
		cycles := slices.ContainsFunc(uses, func(u *etree.Element) bool { return f.action(u) == "on" })
		for _, use := range uses {
			// Skip each <device> element that has action="on". They are not needed, because a fencing level already
			// turns all of its devices off and then on again.
			if f.action(use) == "on" {
				f.mergeAttributes(use)
			} else if d := f.addTarget(name, use, cycles); d != nil && !slices.Contains(level.Devices, d.ID) {
				level.Devices = append(level.Devices, d.ID)
			}
		}
		if len(level.Devices) > 0 {
			levels = append(levels, level)
		}
	}
	if len(levels) > 1 || len(levels) == 1 && len(levels[0].Devices) > 1 {
		f.Levels = append(f.Levels, levels...)
	}
	for _, use := range f.findAll(e, "unfence", "device") {
		for _, d := range f.devices {
			if f.text(d.source, "name") == use.SelectAttrValue("name", "") && slices.Contains(d.targets, name) {
				f.mergeAttributes(use)
				d.Meta.Set("provides", "unfencing", f.withLocation(use, "unfence"))
			}
		}
	}
	return len(levels) > 0
}

func (f *fencer) action(e *etree.Element) string {
	return strings.ToLower(cmp.Or(f.text(e, "action"), f.text(e, "option")))
}

// mergeAttributes merges the attributes of the given elements. A later element overrides an
// earlier one.
func (f *fencer) mergeAttributes(elements ...*etree.Element) (all plan.Settings) {
	for _, e := range elements {
		for _, a := range e.Attr {
			f.markRead(e, a.FullKey())
			all.Set(a.FullKey(), a.Value, "")
		}
	}
	return all
}

// addTarget converts a <device> element of cluster.conf. The element names a fence device that can fence the given
// node. The method adds the node to that device's targets, and returns the device. It returns nil if the device is
// unknown or uses fence_manual.
func (f *fencer) addTarget(node string, use *etree.Element, cycles bool) *device {
	name := f.requiredText(use, "name")
	source := find(f.findAll(f.root, "fencedevices", "fencedevice"), "name", name)
	if source == nil {
		f.Errorf(f.locationOf(use), "no <fencedevice> is named %q", name)
		return nil
	}
	params := f.mergeAttributes(source, use)
	if isManualFencing(source) {
		return nil
	}
	port := cmp.Or(params.Get("port"), params.Get("plug"), params.Get("domain"))
	params = slices.DeleteFunc(params, func(s plan.Setting) bool {
		return slices.Contains([]string{"name", "agent", "port", "plug", "domain", "nodename", "delay", "action", "option"}, s.Name)
	})
	if cmp.Or(f.action(use), f.action(source)) == "off" && !cycles {
		params.Set("pcmk_reboot_action", "off", "the fence method in cluster.conf leaves the node powered off")
	}
	d := f.device(source, params)
	if !slices.Contains(d.targets, node) {
		d.targets = append(d.targets, node)
	}
	if port != "" && !slices.Contains(d.ports[node], port) {
		d.ports[node] = append(d.ports[node], port)
	}
	d.delays[node] = max(d.delays[node], f.delay+cmp.Or(f.duration(use, "delay"), f.duration(source, "delay")))
	return d
}

func (f *fencer) device(source *etree.Element, params plan.Settings) *device {
	for _, d := range f.devices {
		if d.source == source && slices.Equal(d.Params, params) {
			return d
		}
	}
	r := plan.Resource{
		ID:     f.ID(f.text(source, "name")),
		Class:  "stonith",
		Type:   f.requiredText(source, "agent"),
		Params: params,
		Why:    f.withLocation(source, "fencedevice"),
	}
	r.Watch(time.Hour, time.Minute)
	d := &device{Fence: &plan.Fence{Resource: r}, source: source, ports: map[string][]string{}, delays: map[string]time.Duration{}}
	f.devices = append(f.devices, d)
	return d
}

// finish adds the parameters that can be computed only once all of the device's target
// nodes are known.
func (d *device) finish() *plan.Fence {
	var ports, delays []string
	first, same := d.delays[d.targets[0]], true
	for _, n := range d.targets {
		if len(d.ports[n]) > 0 {
			ports = append(ports, n+":"+strings.NewReplacer(" ", `\ `, ":",
				`\:`, ";", `\;`, "=", `\=`).Replace(strings.Join(d.ports[n], ",")))
		}
		delays, same = append(delays, n+":"+plan.Duration(d.delays[n])), same && d.delays[n] == first
	}
	d.Params.Set("pcmk_host_list", strings.Join(d.targets, " "), "the nodes whose fence methods use this device")
	d.Params.Set("pcmk_host_map", strings.Join(ports, ";"), "the port of each node on this device")
	if !same {
		d.Params.Set("pcmk_delay_base", strings.Join(delays, ";"), "delay and post_fail_delay")
	} else if first > 0 {
		d.Params.Set("pcmk_delay_base", first, "delay and post_fail_delay")
	}
	return d.Fence
}
