// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/pengine/sched"
)

// DumpAgent is the agent that switches nothing, but waits for the target to announce a crash dump.
const DumpAgent = "fence_kdump"

// A Device is one configured fence device.
type Device struct {
	ID      string
	Agent   string // the fence agent, such as fence_ipmilan
	Params  map[string]string
	Options fenceparam.Options // the parameters that the cluster interprets itself
	// Unfences is set if the device has to unfence a node before the node can run resources.
	Unfences bool
	// OnTarget is set if only the target can run the "on" action. OffOnly is set if the agent has no "on" action.
	// HasStatus is set if it has a "status" action. [Agents.Devices] sets all three.
	OnTarget, OffOnly, HasStatus bool

	Banned map[string]bool // the names of the nodes that must not run the device
	Active map[string]bool // the names of the nodes on which the device is started
	// Bars lists the uses of the device that are unsafe.
	Bars []hazard.Bar
}

// Registered returns the usable fence devices, sorted by ID. Their parameters are
// evaluated for the given node, or for no particular node if the name is empty. The
// scheduler's interpretation of the configuration decides which nodes may run each device.
func Registered(root *etree.Element, now time.Time, on string) []Device {
	found, err := sched.FenceDevices(root, now, on)
	if err != nil {
		return nil // There is no CIB yet.
	}
	list := make([]Device, 0, len(found))
	bars := map[string][]hazard.Bar{}
	if len(found) > 0 {
		for _, b := range hazard.Bars(root, now) {
			bars[b.Device] = append(bars[b.Device], b)
		}
	}
	for _, d := range found {
		opts, _ := fenceparam.ParseOptions(d.Params) // Problems reports invalid parameters.
		list = append(list, Device{
			ID: d.ID, Agent: d.Agent, Params: d.Params, Options: opts, Unfences: d.Unfences,
			Banned: d.Banned, Active: activeNodes(root, d.ID), Bars: bars[d.ID],
		})
	}
	return withWatchdog(list, WatchdogWait(options.Read(root, now)))
}

// activeNodes returns the nodes whose history shows the resource as started.
func activeNodes(root *etree.Element, rsc string) map[string]bool {
	m := map[string]bool{}
	status := document.Section(root, "status")
	if status == nil {
		return m
	}
	for ns := range document.Children(status, "node_state") {
		r := document.ChildWith(document.At(ns, "lrm", "lrm_resources"), "lrm_resource", "id", rsc)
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

// Targets reports whether the device can fence a target, according to its parameters. The
// second result is false if only the device itself can tell, through its list or status
// action.
func (d *Device) Targets(target string) (can, sure bool) {
	if d.Options.HostCheck == "" && len(d.Options.HostList) == 0 && len(d.Options.HostMap) == 0 {
		return true, false // The answer depends on which actions the agent supports.
	}
	if d.Options.Excludes(target) {
		return false, true
	}
	switch d.Options.Check(nil) {
	case fenceparam.StaticList, fenceparam.NoCheck:
		return true, true
	case fenceparam.DynamicList, fenceparam.StatusCheck:
	}
	return true, false
}

// IsBarredFor reports whether the device is unsafe for a target in any level.
func (d *Device) IsBarredFor(target string) bool {
	return slices.ContainsFunc(d.Bars, func(b hazard.Bar) bool { return b.Level == nil && b.Forbids("reboot", target, nil) })
}

// IsHeuristic reports whether the device only checks a condition and switches nothing.
func (d *Device) IsHeuristic() bool { return fenceparam.IsHeuristic(d.Agent) }

// Digest identifies a device's agent and parameters.
func (d *Device) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", d.Agent, d.Params)))
}

// CutsOff reports whether a level has a device that only revokes access to storage or the network. The target may then
// keep running, because the configuration does not show whether the other devices switch it off.
func CutsOff(level []Device) bool {
	return slices.ContainsFunc(level, func(d Device) bool { return d.Unfences })
}
