// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/internal/nodes"
)

// cibWait is how long a DC postpones scheduling if its CIB may be outdated, so that the other nodes can start their CIB
// daemons. A booting node normally starts that daemon within a few seconds of joining the ring.
const cibWait = 10 * time.Second

// A CIBCheck records whether this node's CIB is known to hold every acknowledged write. Package crmd/local keeps
// it up to date while the node has quorum and needs the information, which is the case on the DC and wherever
// self-fencing records are in use.
type CIBCheck struct {
	// Pending is set while the CIB daemon has not yet said whether the CIB is current. An answer is valid only for
	// the ring and the CIB document for which it was given.
	Pending bool
	// failedSince is when the CIB daemon first failed to confirm that the CIB is current. A confirmation clears it.
	failedSince nodes.Mark
}

// Answered records the CIB daemon's answer.
func (c *CIBCheck) Answered(current bool, now time.Duration) {
	switch {
	case current:
		c.failedSince = nodes.Mark{}
	case !c.failedSince.Set:
		c.failedSince = nodes.MarkAt(now)
	}
}

// CIBWaitLeft returns how much longer the DC postpones all planning because its CIB may be outdated.
func (c *Cluster) CIBWaitLeft() time.Duration {
	if since := c.CIBCheck.failedSince; since.Set {
		return max(since.At+cibWait-c.Now.Mono, 0)
	}
	return 0
}

// DistrustsCIB reports whether the DC must not start, promote or fence, because its CIB may be outdated. If the cluster
// is allowed to run without a majority, the result is true only for a limited time. Such a cluster already accepts the
// risk of an outdated CIB whenever the other nodes are switched off.
func (c *Cluster) DistrustsCIB() bool {
	return c.CIBCheck.failedSince.Set && (c.CIBWaitLeft() > 0 || c.needsMajority())
}

// needsMajority reports whether the cluster acts only while a majority of its nodes are in the ring.
func (c *Cluster) needsMajority() bool {
	members := 0
	for _, n := range c.Quorum.Nodes {
		if n.Member {
			members++
		}
	}
	return 2*members > len(c.Quorum.Nodes) && c.Options.Text("no-quorum-policy") != "ignore" &&
		!slices.Contains(c.Quorum.Flags, "2Node") && !slices.Contains(c.Quorum.Flags, "Qdevice")
}

// LacksFenceConfig reports whether another controller has seen a change of the fence devices or levels that this
// node's copy of the CIB lacks.
func (c *Cluster) LacksFenceConfig() bool { return c.FenceConfig.ChangedAfter(c.Version) }
