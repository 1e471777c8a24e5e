// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/pengine/sched"
)

// A Device is one configured fence device.
type Device struct {
	ID      string
	Agent   string // fence_ipmilan, …
	Params  map[string]string
	Options fence.Options // what the cluster itself reads of Params
	// Unfences is set where a node has to be let in by the device.
	Unfences bool
	// OnTarget is set where only the target can run the action on, OffOnly where the agent
	// has no such action; see [Agents.Devices].
	OnTarget, OffOnly bool

	Banned map[string]bool // nodes that must not run it, by name
	Active map[string]bool // nodes where it runs, by name
}

// Registered lists the fence devices that may be used, sorted by id, as they are
// configured for a node ("" is none in particular). The policy engine's reading of
// the configuration decides who may run them.
func Registered(root *etree.Element, now time.Time, on string) []Device {
	found, err := sched.FenceDevices(root, now, on)
	if err != nil {
		return nil // no CIB
	}
	list := make([]Device, 0, len(found))
	for _, d := range found {
		opts, _ := fence.ParseOptions(d.Params) // what is faulty is told where the device is configured
		list = append(list, Device{
			ID: d.ID, Agent: d.Agent, Params: d.Params, Options: opts, Unfences: d.Unfences,
			Banned: d.Banned, Active: active(root, d.ID),
		})
	}
	return withWatchdog(list, WatchdogWait(options.Read(root, now)))
}

// active finds the nodes whose history says that the resource was started last.
func active(root *etree.Element, rsc string) map[string]bool {
	m := map[string]bool{}
	status := document.Section(root, "status")
	if status == nil {
		return m
	}
	for ns := range document.Children(status, "node_state") {
		r := document.ByID(ns, "lrm_resource", rsc)
		if r == nil {
			continue
		}
		last := document.ByID(r, "lrm_rsc_op", rsc+"_last_0")
		if last != nil && document.Get(last, "rc-code") == "0" && document.Get(last, "operation") != "stop" {
			m[document.Get(ns, "uname")] = true
		}
	}
	return m
}

// Targets returns what the device's own parameters say of a target. sure is false
// where only the device itself knows (dynamic list or status).
func (d *Device) Targets(target string) (can, sure bool) {
	if d.Options.HostCheck == "" && len(d.Options.HostList) == 0 && len(d.Options.HostMap) == 0 {
		return true, false // it depends on what the agent can do
	}
	switch d.Options.Check(fence.Info{}) {
	case fence.StaticList:
		return d.Options.InStatic(target), true
	case fence.NoCheck:
		return true, true
	case fence.DynamicList, fence.StatusCheck:
	}
	return true, false
}
