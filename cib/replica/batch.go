// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"errors"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// Attribute updates are small and frequent, so they are batched. While one batch is in flight, new updates
// accumulate for the next. A batch of hundreds of updates costs one message, one document change and one
// notification.

// Limits of one batch of updates. Updates that do not fit go into the next batch.
const (
	maxUpdates    = 512
	maxUpdatesLen = 256 << 10
)

// pendingUpdate holds a client's attribute update until the update is answered.
type pendingUpdate struct {
	id  uint64
	up  attrs.Update
	err error
}

// sentUpdate is the wire form of an attribute update.
type sentUpdate struct {
	Up     sentFields `codec:"u"`
	NodeID string     `codec:"i"`
}

// sentFields has the same fields as [cib.AttrUpdate], but encodes them with short keys.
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
	IfDC        string        `codec:"dc,omitempty"`
	NoWait      bool          `codec:"-"`
}

// updates returns the attribute updates that a message contains.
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

// submitUpdate accepts an attribute update from a client.
func (c *Core) submitUpdate(id uint64, up attrs.Update) {
	if up.Flush {
		c.submit(id, message{Kind: kindFlush, Name: up.Name})
		return
	}
	if err := c.checkAccess(&message{Kind: kindAttr, Attr: &up}); err != nil {
		c.act(&Answer{ID: id, Err: err})
		return
	}
	c.queuedUpdates = append(c.queuedUpdates, &pendingUpdate{id: id, up: up})
	c.byID[id] = 0
}

// sendBatch sends the queued updates as a batch, unless the previous batch is still in flight. The
// updates also wait for the group's first negotiation. Until then, a client that gives up can withdraw its update.
func (c *Core) sendBatch() {
	if c.mode == ModeRefused {
		c.finishBatch(&pendingWrite{updates: c.queuedUpdates, err: c.excludedError()})
		c.queuedUpdates = nil
	}
	for c.negotiated.version != 0 && c.batchInFlight == 0 && len(c.queuedUpdates) > 0 {
		n, size := 0, 0
		for n < min(len(c.queuedUpdates), maxUpdates) && size < maxUpdatesLen && (n == 0 || !c.queuedUpdates[n].up.Everywhere) {
			size += len(c.queuedUpdates[n].up.Name) + len(c.queuedUpdates[n].up.Value)
			n++
			if c.queuedUpdates[n-1].up.Everywhere {
				// This update must be acknowledged by all nodes. End the batch here, so that the later updates need not
				// wait for all nodes too.
				break
			}
		}
		list := c.queuedUpdates[:n:n]
		c.queuedUpdates = c.queuedUpdates[n:]
		c.seq++
		m := message{Kind: kindAttrs, Proto: uint8(c.negotiated.version), Seq: c.seq, All: c.echoAll || list[0].up.Everywhere}
		for _, a := range list {
			m.Attrs = append(m.Attrs, sentUpdate{sentFields(a.up.AttrUpdate), a.up.NodeID})
			c.byID[a.id] = c.seq
		}
		o := &pendingWrite{seq: c.seq, updates: list, body: encode(&m), all: list[0].up.Everywhere}
		c.ops[o.seq], c.batchInFlight = o, o.seq
		c.sendOp(o)
	}
}

// applyBatch applies a batch of updates and returns the error of each.
func (c *Core) applyBatch(from messaging.MemberID, list []attrs.Update) []error {
	errs := make([]error, len(list))
	first := map[string]int{} // index of the first update with each request key
	again := make([]int, len(list))
	for i, up := range list {
		again[i] = i
		if key := updateKey(&up); key != "" {
			if a, known := c.results.byKey[key]; known {
				errs[i] = a.error()
				continue
			}
			if before, twice := first[key]; twice {
				again[i] = before
				continue
			}
			first[key] = i
			if c.revisions[up.NodeID][up.Name].Increment == key {
				continue
			}
		}
		errs[i] = c.applyToTable(from, up)
	}
	failed := c.writeDue()
	version := operation.VersionOf(c.root)
	for i, up := range list {
		if again[i] != i {
			errs[i] = errs[again[i]]
			continue
		}
		if errs[i] == nil {
			errs[i] = failed.errorFor(up)
		}
		key := updateKey(&up)
		if _, known := c.results.byKey[key]; key == "" || known || cib.OutcomeOf(errs[i]) == cib.OutcomeLater {
			continue // a temporary failure is not remembered, so that a retry is executed
		}
		c.results.put(cachedResult{Key: key, Result: cib.Result{Version: version}, Err: asError(errs[i]), Light: true}, c.negotiated.version)
	}
	return errs
}

func (c *Core) applyToTable(from messaging.MemberID, up attrs.Update) error {
	if err := c.checkAttrAccess(up); err != nil {
		return err
	}
	if up.IfDC != "" && document.Get(c.root, "dc-uuid") != up.IfDC {
		return &cib.Error{Code: cib.CodeOld, Op: cib.OpModify, Msg: "The update comes from a node that is not the DC"}
	}
	names, _ := c.table.Names(c.root, up) // Ignore the error, because the call to Take below reports it.
	timers, err := c.table.Take(c.root, up)
	if err == nil {
		for _, up.Name = range names {
			c.countUpdate(from, up)
		}
	}
	if from == c.self {
		for _, t := range timers {
			c.act(&StartTimer{Name: t.Name, After: t.After})
		}
	}
	return updateError(err)
}

// updateError converts an error from the attribute table to a [cib.Error].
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

// writeErrors records, for each attribute that could not be written to the document, why the write
// failed.
type writeErrors map[attrs.Key]error

// errorFor returns the reason why an update could not be written to the document,
// or nil.
func (n writeErrors) errorFor(up attrs.Update) error {
	if len(n) == 0 || !up.Pattern {
		return n[attrs.Key{NodeID: up.NodeID, Name: up.Name}]
	}
	return n.firstError(up.NodeID)
}

// firstError returns one of the errors for the given node's attributes, or for any
// node's if node is "". All replicas choose the same error.
func (n writeErrors) firstError(node string) error {
	var first error
	for key, err := range n {
		if (node == "" || key.NodeID == node) && (first == nil || err.Error() < first.Error()) {
			first = err
		}
	}
	return first
}

// writeDue writes all attribute values that are due. It makes as few changes to the
// document as possible.
func (c *Core) writeDue() writeErrors {
	due := c.table.Due()
	err := c.applyAttrWrites(c.table.Writes(c.root, due))
	if err == nil {
		return nil
	}
	failed := writeErrors{}
	if len(due) == 1 {
		failed[due[0].Key] = err
		return failed
	}
	for _, e := range due { // write them one by one, so that one bad value does not block the others
		if err := c.applyAttrWrites(c.table.Writes(c.root, []attrs.Entry{e})); err != nil {
			failed[e.Key] = err
		}
	}
	return failed
}

// finishBatch answers all updates of a batch.
func (c *Core) finishBatch(o *pendingWrite) {
	for _, a := range o.updates {
		if was, waits := c.byID[a.id]; waits && was == o.seq {
			delete(c.byID, a.id)
			c.act(&Answer{ID: a.id, Result: o.result, Err: cmp.Or(a.err, o.err)})
		}
	}
}
