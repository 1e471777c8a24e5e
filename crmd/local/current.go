// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// The ring's quorum does not show that this node's CIB has every acknowledged write. The quorum may
// depend on a node whose CIB daemon is not running, and only that node may know that another has
// retracted its self-fencing record. The controller therefore asks its CIB daemon in each ring.

// whyOutdated is the reason for a failed fencing while [Node.mayLackWrites] is true.
const whyOutdated = "its CIB may be outdated: start the whole cluster stack on all nodes in the ring"

// A cibCheck tracks whether the CIB is known to have every acknowledged write.
type cibCheck struct {
	token   step.Token       // the request in flight, or 0
	ring    messaging.RingID // the ring in which the latest request was sent
	endedAt time.Duration
	passed  bool        // the latest request succeeded, and the node has had quorum since it was sent
	version cib.Version // the CIB's version when the request succeeded
}

// checkCIB asks the CIB daemon whether its document is current, unless it has said so in this ring.
func (l *Node) checkCIB() {
	c := &l.records.check
	switch {
	case !l.hasQuorum():
		*c = cibCheck{}
	case c.token != 0 || l.Stale:
	case c.ring != l.Quorum.Ring || !c.passed && l.Now.Mono >= c.endedAt+rewriteDelay:
		c.token, c.ring = l.NextToken(), l.Quorum.Ring
		l.Emit(step.Write{Token: c.token, Req: cib.Request{Op: cib.OpSync, Client: "crmd"}})
	}
}

// onCIBChecked handles the answer to the request of [Node.checkCIB].
func (l *Node) onCIBChecked(v cib.Version, err error) {
	c := &l.records.check
	c.token, c.endedAt, c.passed, c.version = 0, l.Now.Mono, err == nil, v
	c.version.NumUpdates = 0
}

// mayLackWrites reports whether this node has quorum, but its copy of the CIB may lack acknowledged writes.
func (l *Node) mayLackWrites() bool {
	c := &l.records.check
	return l.Quorum.Quorate && (!c.passed || l.Version.Compare(c.version) < 0)
}
