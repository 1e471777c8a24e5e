// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/peer"
)

// cibWait is how long the DC postpones scheduling if its copy of the CIB might be outdated. The delay gives the
// other nodes time to start their CIB daemons. A booting node normally starts its CIB daemon within a few seconds
// of joining the ring.
const cibWait = 10 * time.Second

// A CIBCheck records whether this node's copy of the CIB is known to contain every acknowledged write. Package
// crmd/local updates it only on a DC with quorum.
type CIBCheck struct {
	// Pending is set while the CIB daemon has not yet said whether the CIB is current. An answer is valid only for
	// the ring and the CIB document for which it was given.
	Pending bool
	// failedSince is when the CIB daemon first failed to confirm that the CIB is current. A confirmation clears it.
	failedSince peer.Mark
}

// Answered records the CIB daemon's answer.
func (c *CIBCheck) Answered(current bool, now time.Duration) {
	switch {
	case current:
		c.failedSince = peer.Mark{}
	case !c.failedSince.Set:
		c.failedSince = peer.MarkAt(now)
	}
}

// CIBWaitLeft returns how much longer the DC postpones all planning because its CIB may be outdated.
func (c *Cluster) CIBWaitLeft() time.Duration {
	if since := c.CIBCheck.failedSince; since.Set {
		return max(since.At+cibWait-c.Now.Mono, 0)
	}
	return 0
}

// DistrustsCIB reports whether the DC's copy of the CIB might be outdated. If so, the DC must not start or promote
// resources, and must not fence nodes.
//
// If the cluster is allowed to run without a majority of its nodes, the result becomes false again after cibWait. Such
// a cluster also runs when the other nodes are switched off, so it accepts the risk of an outdated CIB anyway.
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
