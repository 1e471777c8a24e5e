// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import "time"

// The timers of the Totem state machine.
const (
	TimerToken      TimerID = iota // token timeout
	TimerRetransmit                // retransmit the token
	TimerHold                      // forward a held token
	TimerJoin                      // retransmit the JOIN
	TimerSendJoin                  // jitter before a JOIN
	TimerConsensus                 // give up on unresponsive nodes
	TimerMerge                     // announce this ring to other rings
	TimerPause                     // detect pauses of this process
	TimerSelf                      // resume token passing on a single-node ring
	numTimers
)

// flushTime is how long JOIN packets are dropped after this process was paused. The JOIN
// packets that were queued in the socket during the pause are stale.
const flushTime = 10 * time.Millisecond

// A timer holds the deadline of one protocol timeout. The state machine has no clock, so the caller of Step runs a
// real timer for each deadline.
//
// Each token visit postpones two deadlines, and restarting the real timers on every visit would be expensive. A
// real timer is therefore restarted only if its deadline moves earlier, or at least minPostponement later.
// Otherwise the real timer is left to fire too early, and is then restarted for the remaining time.
type timer struct {
	armed   bool
	at      time.Duration // deadline
	shell   bool          // the caller's real timer is running
	shellAt time.Duration // when the caller's real timer expires
}

// minPostponement is short enough that an idle ring postpones its timers instead of waking up for them.
const minPostponement = 10 * time.Millisecond

func (c *Core) setTimer(id TimerID, after time.Duration) {
	t := &c.timers[id]
	t.armed, t.at = true, c.now+after
	if !t.shell || t.shellAt > t.at || t.at-t.shellAt >= minPostponement {
		t.shell, t.shellAt = true, t.at
		c.out.setTimer(SetTimer{ID: id, After: after})
	}
}

// shortenTimer makes a running timer expire after the given time, unless it would expire sooner.
func (c *Core) shortenTimer(id TimerID, after time.Duration) {
	if t := &c.timers[id]; t.armed && t.at > c.now+after {
		c.setTimer(id, after)
	}
}

func (c *Core) stopTimer(id TimerID) { c.timers[id].armed = false }

// onTimer handles a [Timer] event.
func (c *Core) onTimer(id TimerID) {
	if id >= numTimers {
		return
	}
	t := &c.timers[id]
	t.shell = false
	if !t.armed {
		return
	}
	if c.now < t.at {
		c.setTimer(id, t.at-c.now)
		return
	}
	t.armed = false
	switch id {
	case TimerToken:
		c.onTokenTimeout()
	case TimerRetransmit:
		c.retransmitToken()
	case TimerHold:
		c.releaseHold(false)
	case TimerJoin:
		c.onJoinTimer()
	case TimerSendJoin:
		c.sendJoin()
	case TimerConsensus:
		c.onConsensusTimeout("consensus timeout expired", false)
	case TimerMerge:
		c.sendMergeDetect()
	case TimerPause:
		// This timer exists only to trigger a call of Step; see Core.detectPause.
	case TimerSelf:
		// This timer exists only to trigger a call of Step, which resumes passing the token on a single-node ring.
	}
}

// detectPause checks whether this process was paused, in which case the packets waiting in its sockets may be stale.
// A timer (TimerPause) makes Step run at least five times per token timeout, so a much longer gap between
// two calls indicates a pause.
func (c *Core) detectPause() {
	gap := c.now - c.lastStep
	c.lastStep = c.now
	c.extendTokenTimeout(gap - 2*c.cfg.Token/5)
	if gap <= c.cfg.Token/2 {
		return
	}
	c.stats.Pauses++
	c.flushUntil = c.now + flushTime
	c.silence.reset() // This process was paused, so the other nodes only seemed to be silent.
	c.notice("process_paused", "", "", gap.Round(time.Millisecond).String())
}

// minPauseAllowance applies after this process was paused. The token timeout is then extended by the length of the
// pause, up to a limit. The limit is minPauseAllowance or one token timeout, whichever is longer.
//
// minPauseAllowance is several seconds, because suspending or migrating a virtual machine takes that long. If all nodes
// run on one host and are paused together, the extension keeps their ring intact. If only one node is paused, the
// extension does no harm. The other nodes form a new ring, and the paused node learns of that ring from their packets
// when it resumes.
const minPauseAllowance = 4 * time.Second

// extendTokenTimeout extends the token timeout after this process was paused, because a paused process cannot
// receive the token. Without the extension, the following could happen:
//
//  1. An overloaded machine stalls all of its processes for 0.9 s.
//  2. They resume one at a time. Node 1 had already waited 0.5 s for the token, so it
//     declares the token lost, while node 2, which has the token, is still waiting to
//     be scheduled.
func (c *Core) extendTokenTimeout(d time.Duration) {
	t := &c.timers[TimerToken]
	d = min(d, max(c.cfg.Token, minPauseAllowance)-c.forgiven)
	if d <= 0 || !t.armed {
		return
	}
	c.forgiven += d
	t.at += d
}

// onTokenTimeout handles the expiry of the token timer.
func (c *Core) onTokenTimeout() {
	// After this process was paused, the token may already be waiting in the socket. Wait
	// for another fifth of the timeout before declaring the token lost.
	if c.flushUntil > c.now && !c.graceUsed && c.state != Gather {
		c.graceUsed = true
		c.setTimer(TimerToken, c.cfg.Token/5)
		return
	}
	// The link layer has not reported any silent node, so assume that the members are
	// merely slow and extend the timeout. On an overloaded machine, a whole rotation can
	// take too long even though no single member holds the token for long.
	if c.state == Operational && c.cfg.Patience > 0 && !c.patient {
		c.patient = true
		c.setTimer(TimerToken, c.cfg.Patience)
		return
	}
	c.stats.TokenLost++
	switch c.state {
	case Operational:
		c.enterGather("token lost")
	case Commit:
		c.enterGather("token lost in commit")
	case Recovery:
		c.enterGather("token lost in recovery")
	case Gather:
		c.onConsensusTimeout("commit token lost", true)
	}
}
