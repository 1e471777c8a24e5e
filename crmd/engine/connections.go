// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A groupHandle holds the current group connection, which the workers share.
type groupHandle struct {
	mu sync.Mutex
	g  messaging.Group // guarded by mu
}

func (h *groupHandle) get() messaging.Group {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.g
}

func (h *groupHandle) set(g messaging.Group) {
	h.mu.Lock()
	h.g = g
	h.mu.Unlock()
}

// joinGroup joins the controllers' group and delivers its events until the connection ends.
func (e *Engine) joinGroup(ctx context.Context) {
	var g messaging.Group
	for attempt := 0; ; attempt++ {
		var err error
		if g, err = e.cfg.Bus.Join(ctx, wire.Group); err == nil {
			break
		}
		if attempt == 0 {
			e.cfg.Log.Warn("cannot join the controllers' process group; retrying", "error", err.Error())
		}
		if !e.awaitMessaging(ctx, attempt) {
			return
		}
	}
	e.sends.clear() // Drop the messages that were queued for an earlier connection.
	e.group.set(g)
	self := g.Self()
	e.post(step.GroupJoined{Self: self})
	for {
		ev, err := g.Next(ctx)
		if err != nil {
			if ctx.Err() != nil || e.leaving.Load() {
				return
			}
			e.cfg.Log.Warn("lost the connection to the controllers' process group", "error", err.Error())
			e.group.set(nil)
			e.post(step.GroupLost{})
			return
		}
		e.deliver(ev)
	}
}

func (e *Engine) deliver(ev messaging.Event) {
	switch ev := ev.(type) {
	case *messaging.ConfigChange:
		e.post(step.ConfigChange{Change: ev})
	case *messaging.Message:
		m, err := wire.Decode(ev.Body)
		if err != nil {
			e.cfg.Log.Warn("dropping a message that cannot be decoded", "from", ev.From.Node, "error", err.Error())
			return
		}
		e.post(step.Message{From: ev.From, Msg: m, Transitional: ev.Transitional})
	}
}

// runSender multicasts the queued messages in order. It drops a message if the group connection has ended. That is
// safe, because the state machine then rejoins the group from the beginning.
func (e *Engine) runSender(ctx context.Context) {
	markSent := sync.OnceFunc(func() { close(e.sent) })
	for {
		m, ok := e.sends.pop(ctx)
		if !ok {
			return
		}
		if m == nil {
			markSent()
			continue
		}
		g := e.group.get()
		if g == nil {
			continue
		}
		body, err := wire.Encode(m)
		if err == nil {
			err = g.Multicast(ctx, body)
		}
		if err != nil && ctx.Err() == nil {
			e.cfg.Log.Warn("cannot send a message to the other controllers", "error", err.Error())
		}
	}
}

// watchQuorum delivers each quorum view to the state machine.
func (e *Engine) watchQuorum(ctx context.Context) {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		w, err := e.cfg.Bus.WatchQuorum(ctx)
		if err == nil {
			e.onMessagingConnected(ctx)
		}
		for err == nil {
			var v messaging.QuorumView
			if v, err = w.Next(ctx); err == nil {
				attempt = 0
				e.post(step.Quorum{View: v})
			}
		}
		if w != nil {
			_ = w.Close()
		}
		if !e.awaitMessaging(ctx, attempt) {
			return
		}
	}
}

// watchCIB delivers each change of the CIB to the state machine. The document is modified
// only on the main loop's goroutine.
func (e *Engine) watchCIB(ctx context.Context) {
	hasCopy := false
	for attempt := 0; ctx.Err() == nil; attempt++ {
		again, cancel := context.WithCancel(ctx)
		w, err := e.openCIBWatch(again, hasCopy)
		for err == nil {
			var ch cib.Change
			if ch, err = w.Next(again); err == nil {
				err = e.onCIBChange(ch, cancel)
				attempt, hasCopy = 0, true
			}
		}
		cancel()
		if w != nil {
			_ = w.Close()
		}
		if ctx.Err() != nil {
			return
		}
		e.cfg.Log.Warn("cannot watch the CIB; retrying", "error", err.Error())
		e.post(step.CIBLost{})
		if !e.sleepBackoff(ctx, attempt) {
			return
		}
	}
}

// openCIBWatch starts watching the CIB.
//
// If the controller already has a copy of the CIB, the method first sends a query and waits for the answer. A
// restarted CIB daemon answers only after it has synchronized with the other nodes. Until then, the daemon's
// status section is empty, and a watch would overwrite the controller's copy with that empty section.
//
// A controller without a copy skips the query, because it needs the configuration at once in order to feed its
// watchdog.
func (e *Engine) openCIBWatch(ctx context.Context, hasCopy bool) (cib.Watch, error) {
	if hasCopy {
		if _, err := e.cfg.Store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: true}); err != nil {
			return nil, err
		}
	}
	return e.cfg.Store.Watch(ctx)
}

func (e *Engine) onCIBChange(ch cib.Change, again context.CancelFunc) error {
	if ch.Snapshot != nil {
		root, err := document.Parse(ch.Snapshot)
		if err != nil {
			return err
		}
		e.observeCIB(root)
		e.post(step.CIBSnapshot{Root: root, Version: ch.Version})
		return nil
	}
	diff, err := document.Parse(ch.Patchset)
	if err != nil {
		return err
	}
	e.observeCIB(diff)
	e.postLater(func() step.Event { return e.applyPatchset(ch.Version, diff, again) })
	return nil
}

func (e *Engine) observeCIB(change *etree.Element) {
	if e.cfg.ObserveCIB != nil {
		e.cfg.ObserveCIB(change)
	}
}

// applyPatchset applies a patchset to the state machine's copy of the CIB. If that fails, it
// restarts the CIB watch.
func (e *Engine) applyPatchset(v cib.Version, diff *etree.Element, again context.CancelFunc) step.Event {
	root := e.core.Document()
	if root == nil {
		return nil
	}
	next, err := patch.Apply(root, diff)
	if errors.Is(err, patch.ErrOld) {
		return nil // The snapshot already includes this change.
	}
	if err != nil {
		e.cfg.Log.Error("cannot apply a CIB patchset; fetching the whole CIB again", "version", v.String(), "error", err.Error())
		again()
		return step.CIBLost{}
	}
	return step.CIBChanged{Root: next, Version: v, Patch: diff}
}

// maxWriteRetries is how many times a write is retried while the CIB refuses it with a temporary error. A limit is
// needed because such an error, for example a full disk, may last for days. After the last retry, the controller
// continues without the write and repairs the CIB later.
const maxWriteRetries = 20

// runWriter executes CIB writes one at a time. While the outcome of a request is unknown, it
// resends the request with the same ID, so that an operation result is neither lost nor applied
// twice.
func (e *Engine) runWriter(ctx context.Context) {
	numbered := newRequestNumberer()
	var last lastWrite
	for {
		eff, ok := e.writes.pop(ctx)
		if !ok {
			return
		}
		if _, leaving := eff.(step.LeaveGroup); leaving {
			close(e.flushed)
			return
		}
		if wait := last.batchDelay(eff, e.cfg.Clock.Now()); wait > 0 && !e.sleep(ctx, wait) {
			return
		}
		last.began = e.cfg.Clock.Now()
		eff, along := batchWrites(eff, e.writes)
		eff, last.leftOthers = numbered(eff), !e.writes.isEmpty()
		for attempt := 0; ; attempt++ {
			t, v, err := e.write(ctx, eff)
			outcome := cib.OutcomeOf(err)
			if isTransient(err) || outcome == cib.OutcomeLater && attempt < maxWriteRetries {
				if attempt == 0 {
					e.cfg.Log.Warn("the CIB has not accepted a write; retrying", "error", err.Error())
				}
				if e.sleepBackoff(ctx, attempt) {
					continue
				}
				return
			}
			if outcome == cib.OutcomeMade {
				err = nil
			}
			last.ended = e.cfg.Clock.Now()
			for _, t := range append([]step.Token{t}, along...) {
				e.post(step.WriteDone{Token: t, Version: v, Err: err})
			}
			break
		}
	}
}

func (e *Engine) write(ctx context.Context, eff step.Action) (step.Token, cib.Version, error) {
	switch x := eff.(type) {
	case step.Write:
		res, err := e.cfg.Store.Do(ctx, x.Req)
		return x.Token, res.Version, err
	case step.Attr:
		err := e.cfg.Store.SetAttr(ctx, x.Up)
		if err != nil {
			return x.Token, cib.Version{}, err
		}
		// SetAttr does not return a CIB version, so use the current local version, which includes the attribute.
		res, err := e.cfg.Store.Do(ctx, cib.Request{Op: cib.OpQuery, NoChildren: true})
		if err != nil {
			return x.Token, cib.Version{}, nil //nolint:nilerr // the attribute is set
		}
		return x.Token, res.Version, nil
	}
	return 0, cib.Version{}, nil
}

// isTransient reports whether an error leaves the outcome of a request unknown, as a lost
// connection does.
func isTransient(err error) bool {
	if answer, ok := errors.AsType[*cib.Error](err); ok {
		return answer.Outcome() == cib.OutcomeOpen
	}
	return errors.Is(err, ipc.ErrUnavailable) || errors.Is(err, cib.ErrClosed) || errors.Is(err, lrmd.ErrClosed) ||
		errors.Is(err, context.DeadlineExceeded)
}

// watchExecutor delivers the local executor's results to the state machine, and reconnects
// when the watch fails.
func (e *Engine) watchExecutor(ctx context.Context) {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		watched, err := e.streamResults(ctx, 0, e.executor)
		if watched {
			attempt = 0
		}
		if ctx.Err() != nil {
			return
		}
		if attempt == 0 {
			e.cfg.Log.Warn("cannot watch the executor; retrying", "error", err.Error())
			e.post(step.LRMLost{})
		}
		if !e.awaitExecutor(ctx, attempt) {
			return
		}
	}
}

// streamResults delivers an executor's snapshot and then its results and holds to the state machine,
// until the watch fails.
func (e *Engine) streamResults(ctx context.Context, on step.Machine, m *executorConn) (watched bool, err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	release := m.takeTurn()
	w, err := m.WatchHolds(ctx)
	if err != nil {
		release()
		return false, err
	}
	defer w.Close()
	m.endWatch.Store(&end)
	e.post(step.LRMSnapshot{On: on, Snapshot: w.Snapshot()})
	release()
	for {
		switch ev, err := w.Next(ctx); {
		case err != nil:
			return true, err
		case ev.Update != nil:
			e.post(step.Holds{On: on, Update: *ev.Update})
		default:
			e.post(step.LRMResult{On: on, Result: *ev.Result})
		}
	}
}
