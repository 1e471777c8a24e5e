// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// firstToken is the first token for API calls. It is large enough never to collide with
// the tokens that the state machine assigns.
const firstToken step.Token = 1 << 40

// call passes an API call to the state machine and waits for the reply.
func (e *Engine) call(ctx context.Context, f func(step.Token) step.Event) error {
	_, err := e.callValue(ctx, f)
	return err
}

func (e *Engine) callValue(ctx context.Context, f func(step.Token) step.Event) (any, error) {
	reply := make(chan step.Reply, 1)
	var t step.Token
	if err := e.enqueue(ctx, func() step.Event {
		e.tokens++
		t = firstToken + e.tokens
		e.replies[t] = reply
		return f(t)
	}); err != nil {
		return nil, err
	}
	select {
	case r := <-reply:
		return r.Value, r.Err
	case <-ctx.Done():
		e.postLater(func() step.Event {
			delete(e.replies, t)
			return step.Abandon{Token: t}
		})
		return nil, ctx.Err()
	case <-e.done:
		select {
		case r := <-reply:
			return r.Value, r.Err
		default:
			return nil, crmd.ErrClosed
		}
	}
}

// enqueue queues f to run on the main loop. Unlike [Engine.postLater], it returns
// an error if ctx is done or the engine has stopped.
func (e *Engine) enqueue(ctx context.Context, f func() step.Event) error {
	select {
	case e.events <- f:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.done:
		return crmd.ErrClosed
	}
}

// queryLoop runs f on the main loop's goroutine and returns its result.
func queryLoop[T any](ctx context.Context, e *Engine, f func() T) (T, error) {
	ch := make(chan T, 1)
	var none T
	if err := e.enqueue(ctx, func() step.Event { ch <- f(); return nil }); err != nil {
		return none, err
	}
	select {
	case v := <-ch:
		return v, nil
	case <-ctx.Done():
		return none, ctx.Err()
	case <-e.done:
		return none, crmd.ErrClosed
	}
}

// Status implements [crmd.Controller].
func (e *Engine) Status(ctx context.Context) (crmd.Status, error) {
	return queryLoop(ctx, e, e.core.Status)
}

// NodeStatus implements [crmd.Controller].
func (e *Engine) NodeStatus(ctx context.Context, node string) (crmd.Status, error) {
	v, err := e.callValue(ctx, func(t step.Token) step.Event { return step.NodeStatus{Token: t, Node: node} })
	st, _ := v.(crmd.Status)
	return st, err
}

// Peers implements [crmd.Controller].
func (e *Engine) Peers(ctx context.Context) ([]crmd.Peer, error) {
	return queryLoop(ctx, e, e.core.Peers)
}

// Fence implements [crmd.Controller].
func (e *Engine) Fence(ctx context.Context, node, action string, timeout, delay time.Duration) error {
	return e.call(ctx, func(t step.Token) step.Event {
		return step.Fence{Token: t, Node: node, Action: action, Tag: crmd.Tag(ctx), Timeout: timeout, Delay: delay}
	})
}

// ConfirmFenced implements [crmd.Controller].
func (e *Engine) ConfirmFenced(ctx context.Context, node string) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.ConfirmFenced{Token: t, Node: node} })
}

// FenceHistory implements [crmd.Controller].
func (e *Engine) FenceHistory(ctx context.Context, node string) ([]crmd.FenceEvent, error) {
	return queryLoop(ctx, e, func() []crmd.FenceEvent { return e.core.FenceHistory(node) })
}

// ClearFenceHistory implements [crmd.Controller].
func (e *Engine) ClearFenceHistory(ctx context.Context, node string) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.ClearFencing{Token: t, Node: node} })
}

// FenceDevices implements [crmd.Controller].
func (e *Engine) FenceDevices(ctx context.Context, node string) ([]string, error) {
	return queryLoop(ctx, e, func() []string { return e.core.FenceDevices(node) })
}

// Cleanup implements [crmd.Controller].
func (e *Engine) Cleanup(ctx context.Context, req crmd.CleanupRequest) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.Cleanup{Token: t, Req: req} })
}

// Fail implements [crmd.Controller].
func (e *Engine) Fail(ctx context.Context, resource, node string) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.Fail{Token: t, Resource: resource, Node: node} })
}

// RemoveNode implements [crmd.Controller].
func (e *Engine) RemoveNode(ctx context.Context, node string) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.RemoveNode{Token: t, Node: node} })
}

// RequestShutdown implements [crmd.Controller].
func (e *Engine) RequestShutdown(ctx context.Context) error {
	return e.call(ctx, func(t step.Token) step.Event { return step.Shutdown{Token: t} })
}

// AgentMetadata implements [crmd.Controller].
func (e *Engine) AgentMetadata(ctx context.Context, class, provider, typ string) (string, error) {
	return e.cfg.Exec.Metadata(ctx, lrmd.Agent{Class: class, Provider: provider, Type: typ})
}

// Snapshot returns a copy of the CIB and the quorum view, for metrics exporters. The document is nil until the
// first CIB has been received.
func (e *Engine) Snapshot(ctx context.Context) (*etree.Element, messaging.QuorumView, error) {
	type pair struct {
		root *etree.Element
		view messaging.QuorumView
	}
	p, err := queryLoop(ctx, e, func() pair {
		p := pair{view: e.core.View()}
		if root := e.core.Document(); root != nil {
			p.root = document.Clone(root)
		}
		return p
	})
	return p.root, p.view, err
}

// Close implements [crmd.Controller]. Like a crash, it ends the controller without stopping the node's resources.
func (e *Engine) Close() error {
	e.cancel(crmd.ErrClosed)
	<-e.done
	return nil
}
