// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/status"
)

// reportWait is how long decisions wait for the members' reports in a new round. After that, a member that has not reported
// is taken to hang, and must not keep the others from fencing it.
const reportWait = 2 * time.Second

// Machine returns the roll call's name for a cluster node.
func Machine(n *peer.Node) roll.Machine { return roll.Machine(n.UUID()) }

// Self returns the roll call's name for this node.
func (c *Cluster) Self() roll.Machine { return roll.Machine(c.UUID()) }

// MachineNamed returns the machine of a cluster, remote or guest node, or "" if there is no such node.
func (c *Cluster) MachineNamed(name string) roll.Machine {
	if n := c.Peers.ByName(name); n != nil {
		return Machine(n)
	}
	if remote := c.Remote(name); remote != "" {
		return roll.Remote(remote)
	}
	if n := c.Configuration().FindNode(name); n != nil && n.Remote {
		return roll.Remote(n.Name)
	}
	return ""
}

// NameOf returns the name of a machine's node.
func (c *Cluster) NameOf(m roll.Machine) string {
	if n := c.Peers.ByUUID(string(m)); n != nil && n.Name != "" {
		return n.Name
	}
	return cmp.Or(m.RemoteName(), string(m))
}

// ClusterNodes returns the machines for which a round has to account. A node whose name nobody knows has never joined a
// cluster whose CIB survives, and could not be fenced.
func (c *Cluster) ClusterNodes() (list []roll.Machine) {
	for _, n := range c.Peers.All() {
		if n.Name != "" {
			list = append(list, Machine(n))
		}
	}
	return list
}

// ReportWaitLeft returns how much longer decisions wait for the members' reports.
func (c *Cluster) ReportWaitLeft() time.Duration {
	if c.Roll.HasAllReports() {
		return 0
	}
	return max(c.RoundSince+reportWait-c.Now.Mono, 0)
}

// IsExpectedDown reports whether a node has no controller because it was stopped or fenced. Without fencing, an orderly exit
// is enough, because the round may never open.
func (c *Cluster) IsExpectedDown(n *peer.Node) bool {
	return !n.Online() && (c.Roll.IsAccountedFor(Machine(n)) && !c.Roll.IsPresent(Machine(n)) || n.HasExited && !c.UsesFencing())
}

// IsCrashLooping reports whether the cluster ignores a node's controller and fences the node, because the controller keeps
// dying.
func (c *Cluster) IsCrashLooping(n *peer.Node) bool {
	return n.IsCrashLooping(c.Now.Mono) && c.UsesFencing()
}

// GraceLeft returns how much longer the cluster waits for the controller of a ring member to be restarted.
func (c *Cluster) GraceLeft(n *peer.Node) time.Duration {
	if !n.Grace.Set || !n.Ring || n.Online() || c.IsExpectedDown(n) || c.IsCrashLooping(n) {
		return 0
	}
	return max(n.Grace.At+c.Cfg.Grace-c.Now.Mono, 0)
}

// Configuration returns the configuration as the scheduler reads it, without the status section. The caller must not modify
// it.
func (c *Cluster) Configuration() *status.Cluster {
	if c.configuration == nil {
		var err error
		if c.configuration, err = status.Unpack(c.Root, status.Settings{Now: c.Now.Wall, LocationOnly: true}); err != nil {
			c.configuration = &status.Cluster{}
		}
	}
	return c.configuration
}

// ForgetConfiguration drops what was derived from the configuration. Call it when that or a rule's result may have changed.
func (c *Cluster) ForgetConfiguration() {
	c.configuration = nil
	c.MentionsUnfencing = mentionsUnfencing(document.Child(c.Root, "configuration")) ||
		slices.ContainsFunc(c.Devices(""), func(d fencing.Device) bool { return d.Unfences })
}

// UnfencedAttr is the transient attribute with the time of a node's last unfencing. The value "0" asks for a new one.
const UnfencedAttr = "#node-unfenced"

// mentionsUnfencing reports whether any setting has the value "unfencing". Older schemas have that value in the
// attribute "requires" of an operation.
func mentionsUnfencing(config *etree.Element) bool {
	for e := range document.All(config, "") {
		if e.Tag == "nvpair" && document.Get(e, "value") == "unfencing" || e.Tag == "op" && document.Get(e, "requires") == "unfencing" {
			return true
		}
	}
	return false
}

// HoldsAnything reports whether a resource may be active on this node.
func (c *Cluster) HoldsAnything() bool { return !c.Roll.IsSealed() || c.Roll.HoldsAnything() }

// flush turns the output of the roll call and of the terms into actions. It runs before each other action, which keeps all
// of them in order.
func (c *Cluster) flush() {
	out := c.Roll.Take()
	if out.Save != nil {
		c.out = append(c.out, step.SaveMemory{Memory: *out.Save})
	}
	for _, s := range out.Seal {
		c.out = append(c.out, step.Seal{On: c.Executors[s.Machine], Tag: s.Tag})
	}
	for _, m := range out.Send {
		c.out = append(c.out, step.Send{Msg: &wire.Message{V: c.Speakers.Version(), Roll: &m}})
	}
	if out.Accuser != "" {
		c.out = append(c.out, step.Log{Level: step.Error, Attrs: []any{"by", c.NameOf(out.Accuser)}, Msg: "another node counted this node " +
			"as down while it was running, so resources may have run twice; check the fence devices and any use of stonith_admin --confirm"})
	}
	promises := c.Terms.Take()
	if promises.Save != nil {
		c.out = append(c.out, step.SaveTerms{File: *promises.Save})
	}
	for _, m := range promises.Send {
		c.out = append(c.out, step.Send{Msg: &wire.Message{V: c.Speakers.Version(), Terms: &m}})
	}
}

// Epoch returns the version of the configuration.
func (c *Cluster) Epoch() cib.Version {
	return cib.Version{AdminEpoch: c.Version.AdminEpoch, Epoch: c.Version.Epoch}
}
