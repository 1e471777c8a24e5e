// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/crmd/fencing"
)

// A Proof summarizes the evidence that a device can fence a node.
type Proof struct {
	Mark
	Device, Detail string
	Level          int
}

const proven = "worked"

func (p *Picture) findLevels() {
	p.levels = map[string][][]fencing.Device{}
	var devices []fencing.Device
	if len(p.Devices) > 0 {
		devices = fencing.Registered(Configuration(p.Root), p.At, "")
	}
	for _, n := range p.Nodes {
		p.levels[n.Name] = fencing.Levels(p.Root, devices, n.Name)
	}
}

func (p *Picture) watchdog() bool {
	return p.Options.Bool("have-watchdog") && p.Options.Duration("stonith-watchdog-timeout") != 0
}

// Proofs returns a [Proof] for each device that can fence a node, in the order in which the devices
// are tried.
func (s *Scene) Proofs(node string) []Proof {
	var list []Proof
	for i, level := range s.levels[node] {
		for _, d := range level {
			proof := s.proof(d.ID, node, level)
			proof.Device, proof.Level = d.ID, i+1
			list = append(list, proof)
		}
	}
	switch {
	case len(list) > 0:
		return list
	case s.watchdog():
		return []Proof{{Tone: Warn, Word: "watchdog only"}}
	}
	return []Proof{{Tone: Bad, Word: "no device"}}
}

func (s *Scene) proof(device, node string, level []fencing.Device) Proof {
	for _, r := range s.ready {
		if r.Node == node && r.Fault != "" {
			return Proof{Tone: Bad, Word: "check failed", Detail: r.Fault}
		}
	}
	v := s.Service(device)
	for _, f := range s.Failures {
		if f.Resource == device && v != nil && !v.Up {
			return Proof{Mark: Mark{Bad, "failing", f.At}, Detail: cmp.Or(f.Reason, f.Result)}
		}
	}
	for _, e := range s.Fences {
		// Use the fencing history as evidence for this device. A success counts if the event
		// names any device in the same fencing level, because all devices in a level must
		// succeed. A failure counts against every device, because fencing fails only after all
		// levels have failed.
		switch {
		case e.Target != node || e.Action == "on":
		case e.State == fencing.StateSuccess && slices.ContainsFunc(level, func(d fencing.Device) bool { return d.ID == e.Device }):
			return Proof{Mark: Mark{Good, proven, e.Completed}, Detail: e.Action + " from " + e.Dlg}
		case e.State == fencing.StateFailed:
			return Proof{Mark: Mark{Bad, "failing", e.Completed}, Detail: e.Reason}
		}
	}
	if v != nil && v.Up {
		return Proof{
			Tone: Warn, Word: "responding, but untested",
			Detail: "The device answers status requests. Only a drill shows that it can power off " + node + ".",
		}
	}
	return Proof{Tone: Warn, Word: "untested"}
}

// Drill returns the button that tests fencing on a node.
func (s *Scene) Drill(n *Node) Action {
	a := s.FenceAct("Drill", "drill", n.Name)
	switch {
	case a.Off != "":
	case n.Name == s.Self:
		a.Off = n.Name + " serves this page. Use another node's console."
	case !n.Online:
		a.Off = n.Name + " is not online."
	}
	return a
}

func (s *Scene) hasUntestedFencing() bool {
	return slices.ContainsFunc(s.Nodes, func(n *Node) bool {
		return !n.Remote && !slices.ContainsFunc(s.Proofs(n.Name), func(p Proof) bool { return p.Tone == Good })
	})
}
