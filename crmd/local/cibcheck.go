// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// Having quorum does not prove that this node's CIB has every acknowledged write. A node counts toward quorum even if
// its CIB daemon is not running, and such a node might have the only copy of a change. For example, the change might
// have enabled maintenance mode or revoked a ticket. After each change of the ring, the DC therefore asks its CIB daemon whether
// the CIB is current.

// whyOutdated explains why a DC whose CIB may be out of date does nothing.
const whyOutdated = "the local CIB may be outdated: start the whole cluster stack on all nodes, " +
	"or remove the nodes that are gone for good"

const (
	timerCIBCheck = "cib check"
	// firstCheckDelay is the delay before the first retry when the CIB daemon cannot confirm that the CIB is current.
	// The delay is short, because replicas that have just synchronized need only one more message for the confirmation.
	// The delay doubles with each retry, up to longestCheckDelay.
	firstCheckDelay   = 5 * time.Millisecond
	longestCheckDelay = time.Second
)

// A cibCheck tracks whether the CIB is known to have every acknowledged write.
type cibCheck struct {
	token   step.Token       // the request in flight, or 0
	ring    messaging.RingID // the ring in which the latest request was sent
	isSole  bool             // the latest request said that no other node can be running the cluster
	settled bool             // a request was answered in the ring above, and the CIB has not been replaced since
	delay   time.Duration    // the delay after the latest negative answer
	retryAt time.Duration
	passed  bool        // the latest request succeeded, and the node has had quorum since it was sent
	version cib.Version // the CIB's version when the request succeeded
}

// checkCIB asks the CIB daemon whether the CIB has every acknowledged write, unless the daemon has already confirmed
// that in the current ring. It asks again when this node turns out to be the only one that runs the cluster, because the
// survivor of two nodes accepts changes of the configuration only after that. Without fencing, there is nothing to wait for.
func (l *Node) checkCIB() {
	c := &l.cibCheck
	if !l.hasQuorum() || l.DC != l.Member {
		*c, l.CIBCheck = cibCheck{}, view.CIBCheck{}
		return
	}
	isSole := len(l.Members) == 1 && (l.Roll.IsOpen() || !l.UsesFencing())
	if c.token == 0 && !l.Stale && (c.ring != l.Quorum.Ring || isSole && !c.isSole || l.mayLackWrites() && l.Now.Mono >= c.retryAt) {
		if c.ring != l.Quorum.Ring {
			c.settled, c.delay = false, 0
		}
		c.token, c.ring, c.isSole = l.NextToken(), l.Quorum.Ring, isSole
		ring := fmt.Appendf(nil, `<ring seq="%d" sole="%t"/>`, c.ring.Seq, isSole) // The CIB daemon may not know of this ring yet.
		l.Emit(step.Write{Token: c.token, Req: cib.Request{Op: cib.OpSync, Client: "crmd", Data: ring}})
	}
	l.CIBCheck.Pending = !c.settled || c.ring != l.Quorum.Ring || c.passed && l.mayLackWrites()
}

// onCIBChecked handles the answer to the request of [Node.checkCIB].
func (l *Node) onCIBChecked(v cib.Version, err error) {
	c := &l.cibCheck
	c.token, c.settled, c.passed, c.version = 0, true, err == nil, v
	l.CIBCheck.Answered(c.passed, l.Now.Mono)
	if l.mayLackWrites() { // Retry after a success too, because version v may never arrive if the CIB is replaced.
		c.delay = min(max(2*c.delay, firstCheckDelay), longestCheckDelay)
		c.retryAt = l.Now.Mono + c.delay
		l.Emit(step.SetTimer{Name: timerCIBCheck, At: c.retryAt})
	}
}

// mayLackWrites reports whether this node has quorum, but its copy of the CIB may lack acknowledged writes.
func (l *Node) mayLackWrites() bool {
	c := &l.cibCheck
	return l.Quorum.Quorate && (!c.passed || l.Version.Compare(c.version) < 0)
}

// showOutdatedCIB sets [crmd.AttrOutdatedCIB] if the CIB daemon has repeatedly failed to confirm that the CIB is current. A few such
// failures are normal while nodes start.
func (l *Node) showOutdatedCIB() {
	text := ""
	if l.DC == l.Member && l.DistrustsCIB() && (l.Seen.Attr(l.uuid, crmd.AttrOutdatedCIB) != "" || l.cibCheck.delay == longestCheckDelay) {
		text = "true"
	}
	if l.Show(&l.outdatedNotice, crmd.AttrOutdatedCIB, text, 0) {
		l.Log(step.Warn, "this DC will not start or promote resources or fence nodes, because "+whyOutdated)
	}
}
