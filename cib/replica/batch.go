// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"errors"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// Updates of attributes are many and small. While a message with some of them is on its
// way, the next ones gather and go together, so that a message, a change of the document
// and its publication cost the same for one and for hundreds.

// sinceAttributes is the version that brought messages with many updates, and attributes
// that have one nature on all nodes: see [attrs.Table.Take].
const sinceAttributes = 4

// Bounds of one message with updates. What does not fit goes with the next.
const (
	maxUpdates    = 512
	maxUpdatesLen = 256 << 10
)

// ask is a client's update of an attribute.
type ask struct {
	id  uint64
	up  attrs.Update
	err error
}

// sentUpdate is an update on its way to the other replicas.
type sentUpdate struct {
	Up     sentFields `codec:"u"`
	NodeID string     `codec:"i"`
}

// sentFields has the fields of [cib.AttrUpdate] under short names.
type sentFields struct {
	Node        string        `codec:"n"`
	Name        string        `codec:"a"`
	Value       string        `codec:"v,omitempty"`
	Delete      bool          `codec:"d,omitempty"`
	Permanent   bool          `codec:"pm,omitempty"`
	Set         string        `codec:"s,omitempty"`
	Pattern     bool          `codec:"p,omitempty"`
	Private     bool          `codec:"x,omitempty"`
	Utilization bool          `codec:"z,omitempty"`
	Dampen      time.Duration `codec:"w,omitempty"`
	SetDampen   bool          `codec:"ws,omitempty"`
	DampenOnly  bool          `codec:"wo,omitempty"`
	Flush       bool          `codec:"f,omitempty"`
	Everywhere  bool          `codec:"e,omitempty"`
	User        string        `codec:"u,omitempty"`
	Groups      []string      `codec:"g,omitempty"`
	ID          string        `codec:"k,omitempty"`
}

// updates returns the updates of a message.
func (m *message) updates() []attrs.Update {
	if m.Kind == kindAttr {
		return []attrs.Update{*m.Attr}
	}
	list := make([]attrs.Update, len(m.Attrs))
	for i, s := range m.Attrs {
		list[i] = attrs.Update{AttrUpdate: cib.AttrUpdate(s.Up), NodeID: s.NodeID}
	}
	return list
}

// update takes an update of a client.
func (c *Core) update(id uint64, up attrs.Update) {
	switch {
	case up.Flush:
		c.submit(id, message{Kind: kindFlush, Name: up.Name})
	case c.mode == ModeRefused || c.terms.version < sinceAttributes:
		c.updateAlone(id, up)
	default:
		if err := c.refuses(&message{Kind: kindAttr, Attr: &up}); err != nil {
			c.act(&Answer{ID: id, Err: err})
			return
		}
		c.asks = append(c.asks, &ask{id: id, up: up})
		c.byID[id] = 0
	}
}

// updateAlone sends an update as the first release understands it.
func (c *Core) updateAlone(id uint64, up attrs.Update) {
	if c.mode != ModeAlone && (up.Utilization || up.DampenOnly && up.Pattern) {
		c.act(&Answer{ID: id, Err: &cib.Error{
			Code: cib.CodeProtocol, Op: cib.OpModify, What: cib.OutcomeLater,
			Msg: "Not all nodes run a release that knows this kind of update: upgrade the others first",
		}})
		return
	}
	if up.DampenOnly {
		have := c.table.List(c.root, up.Name, up.Node)
		if len(have) == 0 {
			c.act(&Answer{ID: id})
			return
		}
		up.Value = have[0].Value
	}
	c.submit(id, message{Kind: kindAttr, Attr: &up, All: up.Everywhere})
}

// gather sends the updates that wait, when those before them have come.
func (c *Core) gather() {
	for c.gathered == 0 && len(c.asks) > 0 {
		n, size := 0, 0
		for n < min(len(c.asks), maxUpdates) && size < maxUpdatesLen && (n == 0 || !c.asks[n].up.Everywhere) {
			size += len(c.asks[n].up.Name) + len(c.asks[n].up.Value)
			n++
			if c.asks[n-1].up.Everywhere {
				break // others need not wait for all nodes
			}
		}
		list := c.asks[:n:n]
		c.asks = c.asks[n:]
		if c.mode == ModeRefused || c.terms.version < sinceAttributes {
			c.apart(list, 0)
			continue
		}
		c.seq++
		m := message{Kind: kindAttrs, Proto: uint8(c.terms.version), Seq: c.seq, All: c.doubt || list[0].up.Everywhere}
		for _, a := range list {
			m.Attrs = append(m.Attrs, sentUpdate{sentFields(a.up.AttrUpdate), a.up.NodeID})
			c.byID[a.id] = c.seq
		}
		o := &op{seq: c.seq, asks: list, body: encode(&m), all: list[0].up.Everywhere}
		c.ops[o.seq], c.gathered = o, o.seq
		c.sendOp(o)
	}
}

// apart submits the updates of a message again, each by itself: a node of an older
// release takes part since.
func (c *Core) apart(list []*ask, seq uint64) {
	for _, a := range list {
		if was, waits := c.byID[a.id]; waits && was == seq {
			delete(c.byID, a.id)
			c.update(a.id, a.up)
		}
	}
}

// applyAll carries out the updates of a message, and returns what became of each.
func (c *Core) applyAll(from messaging.MemberID, list []attrs.Update) []error {
	errs := make([]error, len(list))
	first := map[string]int{} // of the numbered ones
	again := make([]int, len(list))
	for i, up := range list {
		again[i] = i
		if key := updateKey(&up); key != "" {
			if a, known := c.done.byKey[key]; known {
				errs[i] = a.error()
				continue
			}
			if before, twice := first[key]; twice {
				again[i] = before
				continue
			}
			first[key] = i
		}
		errs[i] = c.take(from, up)
	}
	failed := c.writeDue()
	version := operation.VersionOf(c.root)
	for i, up := range list {
		if again[i] != i {
			errs[i] = errs[again[i]]
			continue
		}
		if errs[i] == nil {
			errs[i] = failed.of(up)
		}
		key := updateKey(&up)
		if _, known := c.done.byKey[key]; key == "" || known || cib.OutcomeOf(errs[i]) == cib.OutcomeLater {
			continue // what may succeed later is tried then
		}
		c.done.put(answer{Key: key, Result: cib.Result{Version: version}, Err: asError(errs[i]), Light: true})
	}
	return errs
}

func (c *Core) take(from messaging.MemberID, up attrs.Update) error {
	if err := c.maySet(up); err != nil {
		return err
	}
	timers, err := c.table.Take(c.root, up)
	if from == c.self {
		for _, t := range timers {
			c.act(&StartTimer{Name: t.Name, After: t.After})
		}
	}
	return updateError(err)
}

// updateError says in the words of the CIB why an update is refused.
func updateError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, attrs.ErrNode):
		return &cib.Error{Code: cib.CodeNoSuch, Op: cib.OpModify, Msg: err.Error()}
	case errors.Is(err, attrs.ErrFull):
		return &cib.Error{Code: cib.CodeDataErr, Op: cib.OpModify, Msg: err.Error(), What: cib.OutcomeLater}
	}
	return &cib.Error{Code: cib.CodeDataErr, Op: cib.OpModify, Msg: err.Error()}
}

// notWritten are the attributes that the document did not take.
type notWritten map[attrs.Key]error

// of returns why an update did not come to the document.
func (n notWritten) of(up attrs.Update) error {
	if len(n) == 0 || !up.Pattern {
		return n[attrs.Key{NodeID: up.NodeID, Name: up.Name}]
	}
	return n.first(up.NodeID)
}

// first returns one of the reasons, the same on all replicas. A node of "" is any.
func (n notWritten) first(node string) error {
	var first error
	for key, err := range n {
		if (node == "" || key.NodeID == node) && (first == nil || err.Error() < first.Error()) {
			first = err
		}
	}
	return first
}

// writeDue brings what is due to the document, in as few changes as possible.
func (c *Core) writeDue() notWritten {
	due := c.table.Due()
	err := c.requests(c.table.Writes(c.root, due), "")
	if err == nil {
		return nil
	}
	failed := notWritten{}
	if len(due) == 1 {
		failed[due[0].Key] = err
		return failed
	}
	for _, e := range due { // one must not spoil it for the others
		if err := c.requests(c.table.Writes(c.root, []attrs.Entry{e}), ""); err != nil {
			failed[e.Key] = err
		}
	}
	return failed
}

// finishAll answers the updates that shared a message.
func (c *Core) finishAll(o *op) {
	for _, a := range o.asks {
		if was, waits := c.byID[a.id]; waits && was == o.seq {
			delete(c.byID, a.id)
			c.act(&Answer{ID: a.id, Result: o.result, Err: cmp.Or(a.err, o.err)})
		}
	}
}
