// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

func (c *Core) deliver(from messaging.MemberID, body []byte) {
	if c.mode == ModeAlone || c.mode == ModeRefused || slices.Contains(c.terms.refused, from) {
		return // before the first configuration change, or of who is not taken along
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
		if c.mode == ModeReady && m.Tag == c.tag {
			c.deliverInGroup(from, m)
		}
	case kindResync:
		if m.Tag != c.tag {
			return
		}
		if c.mode == ModeReady {
			c.along = slices.Clone(c.members)
		}
		c.beginMeeting(c.tag+"+", c.mode == ModeReady)
	case kindGoOn:
		c.goOn(m)
	case kindState:
		c.stated(from, m)
	case kindPart:
		c.received(from, m)
	}
}

// deliverInGroup handles a message that is only valid in the group in which it was sent.
func (c *Core) deliverInGroup(from messaging.MemberID, m message) {
	switch m.Kind {
	case kindAck:
		c.echoed(from, m)
	case kindAsk:
		if from != c.self {
			c.wantEcho(c.hasTerms())
			c.wantEcho(false)
		}
	case kindRing:
		c.ringReported(m.Ring)
	case kindPromise:
		c.promised(from, m)
	case kindConfirm:
		c.confirm(from, m)
	case kindCompare:
		c.compare()
	}
}

// apply carries out one write at its place in the order.
func (c *Core) apply(from messaging.MemberID, m message) {
	var o *op
	if from == c.self {
		o = c.ops[m.Seq]
		if m.Seq == c.gathered {
			c.gathered = 0
		}
	}
	if m.Kind == kindAttrs && c.terms.version < sinceAttributes {
		if o != nil { // nobody carries it out, and older releases do not even count it
			delete(c.ops, o.seq)
			c.apart(o.asks, o.seq)
		}
		return
	}
	c.applied++
	c.changes++
	res, light, err := c.once(from, &m, o)
	if c.checkpointDue {
		c.checkpoint()
	}
	c.noteOutcome(from, &m, err)
	durable := m.Kind == kindWrite && !m.Req.HeldOnly && !light && err == nil
	if from != c.self {
		onDisk := durable && c.hasTerms()
		if m.All || c.echoes(from, onDisk) {
			c.wantEcho(onDisk)
		}
		return
	}
	if o != nil {
		o.applied, o.pos, o.result, o.err = true, c.applied, res, err
		if durable {
			o.durable, o.persist, o.quorate = true, c.persisted, c.hadQuorum && c.hasTerms()
			o.unconfirmed = c.hasTerms() && !c.auth.decided()
		}
		c.waits = append(c.waits, o)
	}
	c.settle()
}

// once carries a message out, or answers the repetition of a numbered request with
// the first result. The updates of an own message, which is o, learn theirs one by one.
func (c *Core) once(from messaging.MemberID, m *message, o *op) (cib.Result, bool, error) {
	if c.terms.version >= sinceAttributes && (m.Kind == kindAttr || m.Kind == kindAttrs) {
		errs := c.applyAll(from, m.updates())
		res := cib.Result{Version: operation.VersionOf(c.root)}
		if m.Kind == kindAttr {
			return res, true, errs[0]
		}
		if o != nil {
			for i, a := range o.asks {
				a.err = errs[i]
			}
		}
		return res, true, nil
	}
	key := m.key()
	if key == "" || c.terms.version < sinceNumbers {
		return c.carryOut(from, m)
	}
	if a, again := c.done.byKey[key]; again {
		return a.Result, a.Light, a.error()
	}
	res, light, err := c.carryOut(from, m)
	c.done.put(answer{Key: key, Result: res, Err: asError(err), Light: light})
	return res, light, err
}

// carryOut reports beside the result whether the change is one of the status
// section only, which is not kept on disk.
func (c *Core) carryOut(from messaging.MemberID, m *message) (res cib.Result, light bool, err error) {
	switch m.Kind {
	case kindWrite:
		m.Meta.KeepStatus, m.Meta.Decided = true, c.terms.version < sinceAccess
		return c.write(cib.Request(*m.Req), *m.Meta)
	case kindAttr:
		if c.terms.version >= sinceAccess {
			err = c.maySet(*m.Attr)
		}
		if err == nil {
			err = c.updateOld(from, *m.Attr)
		}
		res.Version = operation.VersionOf(c.root)
	case kindFlush:
		c.flush(m.Name)
		res.Version = operation.VersionOf(c.root)
	}
	return res, true, err
}

// flush writes the values that wait, of all attributes if the name is "".
func (c *Core) flush(name string) {
	if c.terms.version < sinceAttributes {
		if err := c.requests(c.table.Flush(c.root, name), ""); err != nil {
			c.notice(1, "attribute not written", "name", name, "err", err)
		}
		return
	}
	c.table.Expire(name)
	if failed := c.writeDue(); len(failed) > 0 {
		c.notice(1, "attributes not written", "name", name, "count", len(failed), "err", failed.first(""))
	}
}

func (c *Core) write(req cib.Request, meta operation.Meta) (res cib.Result, light bool, err error) {
	out, err := c.writes.Next(c.root, req, meta)
	if err != nil {
		return cib.Result{}, false, err
	}
	if !out.Changed || req.DryRun {
		return out.Result, req.Section == "status", nil // else it rests on a change that may wait for the disk
	}
	old := c.root
	c.root = out.Root
	c.act(&Publish{Old: old, New: c.root, Client: meta.Client, Op: req.Op})
	revoked := c.trackTickets(old)
	// The controllers' own changes give a document no rank: every DC makes them again.
	if out.Config && !req.HeldOnly && c.hasTerms() {
		c.record.count(c.group)
		c.stampWrite()
	}
	if out.Config || revoked {
		c.persist()
	}
	return out.Result, !out.Config, nil
}

// updateOld carries an update out as the first release does.
func (c *Core) updateOld(from messaging.MemberID, up attrs.Update) error {
	up.Old = true
	eff, err := c.table.Apply(c.root, up)
	if err != nil {
		return updateError(err)
	}
	if from == c.self {
		for _, t := range eff.Timers {
			c.act(&StartTimer{Name: t.Name, After: t.After})
		}
	}
	return c.requests(eff.Writes, up.User)
}

// requests carries out writes that attributes ask for.
func (c *Core) requests(reqs []cib.Request, user string) error {
	var first error
	for _, req := range reqs {
		meta := operation.Meta{Client: req.Client, User: user, KeepStatus: true, Decided: c.terms.version < sinceAccess}
		if _, _, err := c.write(req, meta); err != nil && first == nil {
			first = err
		}
	}
	return first
}
