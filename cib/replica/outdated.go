// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "github.com/quorate/quorate/cib"

// outdatedTicks is how many ticks a replica that may be outdated waits for the other replicas
// before it reports its configuration writes as unsafe.
const outdatedTicks = 20

// freshness tracks whether a replica is known to have all acknowledged writes.
type freshness struct {
	// upToDate is set when a term is established. It is cleared when the node loses quorum,
	// because other nodes may then acknowledge writes without this replica.
	upToDate bool
	waited   int // ticks for which a write has waited for the other replicas
}

// mayBeOutdated reports whether the ring has quorum through nodes whose replicas may have
// a newer document. This is normal while a cluster starts, because each node joins the ring
// before its replica joins the group. A merge would discard a write made in this state, so
// the write must not be acknowledged.
func (c *Core) mayBeOutdated() bool {
	return c.standingOf(c.self) == standingWeak && !c.fresh.upToDate
}

// checkOutdatedTimeout fails the waiting configuration writes if the missing replicas have
// not appeared in time.
func (c *Core) checkOutdatedTimeout() {
	if !c.mayBeOutdated() || len(c.waits) == 0 {
		c.fresh.waited = 0
		return
	}
	c.fresh.waited++
	if c.fresh.waited < outdatedTicks {
		return
	}
	for _, o := range c.waits {
		if o.durable() {
			o.err = madeButUnsafe(cib.CodeTimeout, "but it may be lost, because other nodes may have a newer configuration "+
				"and their cibd is not running: start the whole cluster stack on those nodes")
		}
	}
	c.answerCompletedWrites()
}
