// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// NoQuorumPolicy defines what a partition does when it has no quorum.
type NoQuorumPolicy int

// The values of no-quorum-policy.
const (
	NoQuorumFreeze NoQuorumPolicy = iota
	NoQuorumStop
	NoQuorumIgnore
	NoQuorumFence
	NoQuorumDemote
)

// Options holds the cluster options. Those that the scheduler uses are parsed into fields.
type Options struct {
	options.Cluster

	NoQuorum                                  NoQuorumPolicy
	FencingEnabled, ConcurrentFencing         bool
	StartupFencing, FenceRemoteWithoutQuorum  bool
	SymmetricCluster, StopAll, Maintenance    bool
	StartFailureIsFatal, StartupProbes        bool
	StopRemovedResources                      bool
	CancelRemovedActions                      bool
	ShutdownLock                              bool
	FencingAction, Placement                  string
	FencingTimeoutMS, PriorityFencingDelayMS  uint
	ShutdownLockLimitMS, NodePendingTimeoutMS uint
	HealthStrategy                            string
	HealthRed, HealthYellow, HealthGreen      Score
}

func (o *Options) millis(name string) uint { return uint(o.Duration(name).Milliseconds()) }

// unpackConfig parses the crm_config section of the CIB.
func (c *Cluster) unpackConfig(config *etree.Element) {
	o := &c.Options
	o.Cluster = options.Evaluate(config, c.ruleInput())
	for _, p := range o.Problems() {
		c.errorf("%s", p)
	}
	o.StartupProbes = o.Bool("enable-startup-probes")
	c.HaveFencing = o.Bool("have-watchdog")
	c.EnableUnfencing = c.wantsUnfencing()
	o.FencingTimeoutMS = o.millis("stonith-timeout")
	o.FencingEnabled = o.Bool("stonith-enabled")
	o.FencingAction = o.Text("stonith-action")
	o.ConcurrentFencing = o.Bool("concurrent-fencing")
	o.PriorityFencingDelayMS = o.millis("priority-fencing-delay")
	o.StopAll = o.Bool("stop-all-resources")
	o.SymmetricCluster = o.Bool("symmetric-cluster")
	o.NoQuorum = c.noQuorumPolicy(o.Text("no-quorum-policy"))
	o.StopRemovedResources = o.Bool("stop-orphan-resources")
	o.CancelRemovedActions = o.Bool("stop-orphan-actions")
	o.Maintenance = o.Bool("maintenance-mode")
	o.StartFailureIsFatal = o.Bool("start-failure-is-fatal")
	o.StartupFencing = o.FencingEnabled && o.Bool("startup-fencing")
	c.unpackHealth()
	o.Placement = o.Text("placement-strategy")
	o.ShutdownLock = o.Bool("shutdown-lock")
	if o.ShutdownLock {
		o.ShutdownLockLimitMS = o.millis("shutdown-lock-limit")
	}
	o.NodePendingTimeoutMS = o.millis("node-pending-timeout")
	o.FenceRemoteWithoutQuorum = o.Bool("fence-remote-without-quorum")
}

func (c *Cluster) noQuorumPolicy(v string) NoQuorumPolicy {
	switch v {
	case "ignore":
		return NoQuorumIgnore
	case "freeze":
		return NoQuorumFreeze
	case "demote":
		return NoQuorumDemote
	case "fence", "suicide":
		if !c.Options.FencingEnabled {
			c.errorf("resetting no-quorum-policy to 'stop' because fencing is disabled")
		} else if c.Quorate || parseIntAtLeast(document.Get(c.Root, "no-quorum-panic"), 0, 0) != 0 {
			return NoQuorumFence
		}
	}
	return NoQuorumStop
}

func (c *Cluster) unpackHealth() {
	o := &c.Options
	o.HealthStrategy = o.Text("node-health-strategy")
	switch o.HealthStrategy {
	case "none":
	case "migrate-on-red":
		o.HealthRed = -Infinity
	case "only-green":
		o.HealthRed, o.HealthYellow = -Infinity, -Infinity
	default:
		o.HealthRed, _ = c.ParseScore(o.Text("node-health-red"), 0)
		o.HealthGreen, _ = c.ParseScore(o.Text("node-health-green"), 0)
		o.HealthYellow, _ = c.ParseScore(o.Text("node-health-yellow"), 0)
	}
}

// ParseScore parses a score, which may also be one of the node health colors red, yellow and green.
func (c *Cluster) ParseScore(s string, def Score) (Score, bool) {
	switch strings.ToLower(s) {
	case "red":
		return c.Options.HealthRed, true
	case "yellow":
		return c.Options.HealthYellow, true
	case "green":
		return c.Options.HealthGreen, true
	}
	return ParseScore(s, def)
}

// wantsUnfencing reports whether any resource or resource default provides or requires unfencing.
func (c *Cluster) wantsUnfencing() bool {
	asks := func(meta *etree.Element) bool {
		for p := range document.Children(meta, "nvpair") {
			n := document.Get(p, "name")
			if (n == "provides" || n == "requires") && document.Get(p, "value") == "unfencing" {
				return true
			}
		}
		return false
	}
	for m := range document.Children(c.rscDefaults, "meta_attributes") {
		if asks(m) {
			return true
		}
	}
	for m := range document.All(c.resourcesXML, "meta_attributes") {
		if asks(m) {
			return true
		}
	}
	return false
}

// HealthScore returns the sum of the base score and the values of the node's health
// attributes.
func (c *Cluster) HealthScore(n *Node, base Score) Score {
	for _, k := range sortedKeys(n.Attrs) {
		if strings.HasPrefix(k, "#health") {
			if s, ok := c.ParseScore(n.Attrs[k], 0); ok {
				base = s.Add(base)
			}
		}
	}
	return base
}

// Health returns a node's overall health: negative for red, zero for yellow and positive for green.
func (c *Cluster) Health(n *Node) int {
	o := &c.Options
	if o.HealthStrategy == "none" {
		return 1
	}
	color := 1
	for _, k := range sortedKeys(n.Attrs) {
		if !strings.HasPrefix(k, "#health") {
			continue
		}
		v := n.Attrs[k]
		if strings.EqualFold(v, "red") {
			return -1
		}
		s, ok := ParseScore(v, 0)
		switch {
		case strings.EqualFold(v, "yellow"):
			color = 0
		case strings.EqualFold(v, "green"):
		case !ok:
		case s <= o.HealthRed:
			return -1
		case s <= o.HealthYellow && o.HealthYellow != o.HealthGreen:
			color = 0
		}
	}
	return color
}
