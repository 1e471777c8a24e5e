// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

func (c *Core) deliver(ev *Deliver) {
	from, body := ev.From, ev.Body
	if ev.Transitional {
		c.leaveTerm()
		// The group is about to change, so record the names of this node's attributes. Any members that leave the group
		// take a copy of those attributes with them.
		c.noteAttrNames(c.had.separations + 1)
	}
	if c.mode == ModeAlone || c.mode == ModeRefused || slices.Contains(c.negotiated.refused, from) {
		return // ignore the message if this replica is in no group, or if this replica or the sender is excluded
	}
	m, err := decodeMessage(body)
	if err != nil {
		c.notice(2, "message dropped", "from", from.Node, "err", err)
		return
	}
	switch m.Kind {
	case kindWrite, kindAttr, kindAttrs, kindFlush:
		if c.mode == ModeMeeting {
			c.hold(from, m, len(body))
			return
		}
		c.apply(from, m)
	case kindAck, kindAsk, kindRing, kindPromise, kindConfirm, kindCompare:
		// Ignore these kinds of message if they are delivered during a membership change (in a transitional
		// configuration). They refer to writes by position in the message order. During a membership change,
		// earlier messages might have been lost, so the members might disagree about the positions. A new
		// membership is about to follow anyway.
		if c.mode == ModeReady && m.Tag == c.tag && !ev.Transitional {
			c.deliverInGroup(from, m)
		}
	case kindResync:
		if m.Tag != c.tag {
			return
		}
		if c.mode == ModeReady {
			c.continuing = slices.Clone(c.members)
		}
		c.beginSync(c.tag+"+", c.mode == ModeReady)
	case kindSkip:
		c.skipUnresponsive(from, m)
	case kindState:
		c.handleStatement(from, m)
	case kindPart:
		c.onPart(from, m)
	}
}

// deliverInGroup handles a message that is only valid in the group in which it was sent.
func (c *Core) deliverInGroup(from messaging.MemberID, m message) {
	switch m.Kind {
	case kindAck:
		c.onEcho(from, m)
	case kindAsk:
		if from != c.self {
			c.wantEcho(true)
			c.wantEcho(false)
		}
	case kindRing:
		c.onRingReport(from, m.Ring)
	case kindPromise:
		c.onPromise(from, m)
	case kindConfirm:
		c.onConfirm(from, m)
	case kindCompare:
		c.sendDigest()
	}
}

// apply applies one write at its position in the message order.
func (c *Core) apply(from messaging.MemberID, m message) {
	var o *pendingWrite
	if from == c.self {
		o = c.ops[m.Seq]
		if m.Seq == c.batchInFlight {
			c.batchInFlight = 0
		}
	}
	c.applied++
	c.changes++
	res, eff, err := c.applyOnce(from, &m, o)
	if err != nil || m.Kind != kindWrite || m.Req.HeldOnly {
		eff = affectsStatus
	}
	if eff == repeatsConfig && c.stampUnchanged(from) {
		c.persist()
	}
	// The only member of a group saves a snapshot after every write, because no other replica could supply the write
	// after a restart.
	if c.checkpointDue || len(c.members) == 1 {
		c.checkpoint()
	}
	c.noteOutcome(from, &m, err)
	durable := eff > affectsStatus
	if from != c.self {
		if m.All || c.mustEcho(from, durable) {
			c.wantEcho(durable)
		}
		return
	}
	if o != nil {
		o.applied, o.pos, o.result, o.err = true, c.applied, res, cmp.Or(err, c.checkSync(&m))
		if durable {
			o.effect, o.persist, o.quorate = eff, c.persisted, o.quorate || c.hadQuorum
			o.unconfirmed = !c.writesInTerm(c.self) && c.standingOf(c.self) != standingNone
		}
		c.waits = append(c.waits, o)
	}
	c.answerCompletedWrites()
}

// applyOnce executes a message, unless the message is a retry with a known request ID. For a retry, applyOnce
// returns the result of the first attempt. The argument o is the pending write if this replica sent the message,
// and nil otherwise. If the message is a batch of attribute updates, the error of each update is stored in o.
func (c *Core) applyOnce(from messaging.MemberID, m *message, o *pendingWrite) (cib.Result, effect, error) {
	if m.Kind == kindAttr || m.Kind == kindAttrs {
		errs := c.applyBatch(from, m.updates())
		res := cib.Result{Version: operation.VersionOf(c.root)}
		if m.Kind == kindAttr {
			return res, affectsStatus, errs[0]
		}
		if o != nil {
			for i, a := range o.updates {
				a.err = errs[i]
			}
		}
		return res, affectsStatus, nil
	}
	if m.Kind == kindFlush {
		c.flush(m.Name)
		return cib.Result{Version: operation.VersionOf(c.root)}, affectsStatus, nil
	}
	m.Meta.KeepStatus = true
	key := m.key()
	if key == "" {
		return c.executeWrite(from, m)
	}
	if a, again := c.results.byKey[key]; again {
		return a.Result, a.effectOfRetry(m), a.error()
	}
	res, eff, err := c.executeWrite(from, m)
	c.results.put(cachedResult{Key: key, Result: res, Err: asError(err), Light: eff == affectsStatus}, c.negotiated.version)
	return res, eff, err
}

// flush writes the dampened values of an attribute, or of all attributes if name is "".
func (c *Core) flush(name string) {
	c.act(&StopTimer{Name: name}) // A leftover timer would shorten the delay of the next update.
	c.table.Expire(name)
	if failed := c.writeDue(); len(failed) > 0 {
		c.notice(1, "cannot write some dampened node attributes to the CIB",
			"name", name, "count", len(failed), "err", failed.firstError(""))
	}
}

// restoreTimers starts a dampening timer for each attribute that has a value waiting to be written. It is called when a
// new group forms, because the attribute's original timer might be gone. For example, the daemon that ran the original
// timer might have exited. The timer might also have fired while that daemon was outside any group. If the original
// timer is still running, it fires first, and the new timer does no harm.
func (c *Core) restoreTimers() {
	for _, t := range c.table.Timers(c.root) {
		c.act(&StartTimer{Name: t.Name, After: t.After})
	}
}

// applyAttrWrites applies the CIB writes that result from attribute updates, and
// returns the first error.
func (c *Core) applyAttrWrites(reqs []cib.Request) error {
	var first error
	for _, req := range reqs {
		out, err := c.write(req, operation.Meta{Client: req.Client, KeepStatus: true})
		if out.Config {
			c.persist()
		}
		first = cmp.Or(first, err)
	}
	return first
}
