// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/cib/xpath"
)

// Do implements cib.Store.
func (e *Engine) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	begin := e.clk.Now()
	res, err := e.do(ctx, req)
	e.met.observeRequest(req.Op, err, e.clk.Now()-begin)
	return res, err
}

func (e *Engine) do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if e.ctx.Err() != nil {
		return cib.Result{}, cib.NotSent(cib.ErrClosed)
	}
	if req.Op == cib.OpQuery {
		if err := e.awaitReadGate(ctx); err != nil {
			return cib.Result{}, err
		}
	}
	p := e.current.Load()
	if req.Op == cib.OpQuery {
		p, err := p.viewFor(acl.User{Name: req.User, Groups: req.Groups})
		if err != nil {
			return cib.Result{}, err
		}
		req.User = "" // the document is already filtered by the user's ACLs
		if req.XPath == "" && !req.NoChildren && (req.Section == "" || req.Section == "all" || req.Section == "cib") {
			return cib.Result{Output: p.text(), Version: p.version}, nil
		}
		return operation.Query(p.root, req)
	}
	if len(req.Data) > cib.MaxRequest {
		return cib.Result{}, &cib.Error{Code: cib.CodeDataErr, Op: req.Op, Msg: fmt.Sprintf(
			"Request of %d bytes exceeds the limit of %d", len(req.Data), cib.MaxRequest)}
	}
	if len(req.ID) > cib.MaxID {
		return cib.Result{}, &cib.Error{
			Code: cib.CodeUsage,
			Op:   req.Op,
			Msg:  fmt.Sprintf("The request's ID is longer than %d bytes", cib.MaxID),
		}
	}
	if err := operation.CheckCost(p.root, req); err != nil {
		return cib.Result{}, err
	}
	if err := operation.CheckAgents(p.root, req); err != nil {
		return cib.Result{}, err
	}
	ctx, cancel := e.withDefaultTimeout(ctx)
	defer cancel()
	_, name := e.waitForIdentity(ctx)
	meta := operation.Meta{
		Node: name, Client: req.Client, User: req.User,
		Written: e.clk.Wall().Format(operation.WrittenLayout), KeepStatus: true,
	}
	req, err := e.resolve(ctx, req, meta)
	if err != nil {
		return cib.Result{}, err
	}
	if err := e.checkRoom(req, p, meta); err != nil {
		return cib.Result{}, err
	}
	needsQuorum, err := e.checkHazards(ctx, req, meta)
	if err != nil {
		return cib.Result{}, err
	}
	if req.DryRun {
		out, err := operation.Apply(p.root, req, meta)
		return out.Result, err
	}
	e.requests.Add(1)
	defer e.requests.Add(-1)
	return e.submit(ctx, req.Op, len(req.Data), &replica.Write{Req: req, Meta: meta, NeedsQuorum: needsQuorum})
}

// resolve replaces a write's XPath expression by the elements that it selects on this node. A plain expression stays, and is
// evaluated at the write's position in the order. The controllers and the tools use that for conditional writes.
func (e *Engine) resolve(ctx context.Context, req cib.Request, meta operation.Meta) (cib.Request, error) {
	if isFromController(req) || xpath.IsPlain(req.XPath) {
		return req, nil
	}
	// Wait until this node has the writes that other nodes have acknowledged.
	sync := cib.Request{Op: cib.OpSync, Client: req.Client, AnyDisks: req.AnyDisks}
	if _, err := e.submit(ctx, req.Op, 0, &replica.Write{Req: sync, Meta: meta}); err != nil {
		return req, notAttempted(err)
	}
	return operation.Resolve(e.current.Load().root, req, meta)
}

// withDefaultTimeout applies Config.Timeout to a context that has no deadline.
func (e *Engine) withDefaultTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, has := ctx.Deadline(); has {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, e.cfg.Timeout)
}

// submit sends one write and waits for its answer.
func (e *Engine) submit(ctx context.Context, op cib.Op, size int, ev replica.Event) (cib.Result, error) {
	c, err := e.enqueue(ctx, op, size, ev)
	if err != nil {
		return cib.Result{}, err
	}
	defer e.release(size)
	return e.awaitAnswer(ctx, op, c)
}

// enqueue passes a write to the replica. If it succeeds, the caller must call [Engine.release] when the write has ended.
func (e *Engine) enqueue(ctx context.Context, op cib.Op, size int, ev replica.Event) (*call, error) {
	select {
	case e.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, e.unsentError(ctx, op)
	case <-e.ctx.Done():
		return nil, cib.NotSent(cib.ErrClosed)
	}
	if e.bytes.Add(int64(size)) > maxInBytes {
		e.release(size)
		return nil, &cib.Error{
			Code: cib.CodeTimeout,
			Op:   op,
			What: cib.OutcomeLater,
			Msg:  "Too many large changes are in progress; try again",
		}
	}
	c := &call{ev: ev, reply: make(chan replica.Answer, 1)}
	err := e.post(ctx, c)
	if err == nil {
		return c, nil
	}
	e.release(size)
	if errors.Is(err, cib.ErrClosed) {
		return nil, cib.NotSent(err)
	}
	return nil, e.unsentError(ctx, op)
}

// release stops counting a write of the given size toward the limits on writes in flight.
func (e *Engine) release(size int) {
	e.bytes.Add(int64(-size))
	<-e.slots
}

// awaitAnswer waits for the answer to a write. If ctx ends first, it withdraws the write if that is still possible.
func (e *Engine) awaitAnswer(ctx context.Context, op cib.Op, c *call) (cib.Result, error) {
	select {
	case a := <-c.reply:
		return resultOf(op, a)
	case <-ctx.Done():
	case <-e.ctx.Done():
		return cib.Result{}, cib.ErrClosed
	}
	// The context has ended. Ask the replica for the outcome, because only it knows whether
	// the write may have taken effect.
	_ = e.post(e.ctx, func() { e.runActions(e.core.Step(&replica.GiveUp{ID: c.id})) }) // fails only if the engine is closing
	select {
	case a := <-c.reply:
		if errors.Is(ctx.Err(), context.Canceled) && a.Err != nil {
			return cib.Result{}, canceledError(ctx, a.Err)
		}
		return resultOf(op, a)
	case <-e.ctx.Done():
		return cib.Result{}, cib.ErrClosed
	}
}

func resultOf(op cib.Op, a replica.Answer) (cib.Result, error) {
	if ce, ok := errors.AsType[*cib.Error](a.Err); ok && ce.Op == "" {
		ce.Op = op
	}
	return a.Result, a.Err
}

// canceledError returns the context's error, marked with cib.NotSent if the write was never sent.
func canceledError(ctx context.Context, answer error) error {
	if cib.OutcomeOf(answer) == cib.OutcomeLater {
		return cib.NotSent(ctx.Err())
	}
	return ctx.Err()
}

// unsentError returns the error for a write whose context ended before the write was submitted
// to the replica.
func (e *Engine) unsentError(ctx context.Context, op cib.Op) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return cib.NotSent(ctx.Err())
	}
	return replica.Unsent(op, e.met.mode() == replica.ModeAlone)
}

// runInLoop runs f in the event loop and waits for it to return.
func (e *Engine) runInLoop(ctx context.Context, f func()) error {
	done := make(chan struct{})
	if err := e.post(ctx, func() { f(); close(done) }); err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.ctx.Done():
		return cib.ErrClosed
	}
}
