// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/messaging"
)

// readGroup joins the process group, forwards its events to the event loop, and rejoins whenever the group is lost.
func (e *Engine) readGroup() {
	wait := firstRetry
	logged := -logEvery
	for e.ctx.Err() == nil {
		began := e.clk.Now()
		err := e.joinAndReceive()
		if e.ctx.Err() != nil {
			return
		}
		now := e.clk.Now()
		if now-began > maxRetry {
			wait, logged = firstRetry, -logEvery
		}
		if now-logged >= logEvery {
			e.cfg.Log.Warn("not connected to the messaging layer", "retry_every", maxRetry, "err", err)
			logged = now
		}
		if !e.sleep(wait) {
			return
		}
		wait = min(2*wait, maxRetry)
	}
}

func (e *Engine) sleep(d time.Duration) bool {
	sleepOrWake(e.ctx, e.clk, d, nil)
	return e.ctx.Err() == nil
}

func (e *Engine) joinAndReceive() error {
	ctx, cancel := context.WithCancel(e.ctx)
	defer cancel()
	g, err := e.cfg.Bus.Join(ctx, Group)
	if err != nil {
		return err
	}
	nameErr := e.learnName(ctx, g.Self().Node)
	e.out.clear() // drop the unsent messages of the previous membership
	if err := e.post(ctx, &replica.Joined{Self: g.Self()}); err != nil {
		return err
	}
	defer func() {
		_ = e.post(e.ctx, &replica.Lost{}) // fails only if the engine is closing
	}()
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer cancel()
	helpers.Go(func() { e.sendAll(ctx, cancel, g) })
	helpers.Go(func() { e.watchQuorum(ctx) })
	if nameErr != nil {
		e.cfg.Log.Warn("cannot determine the name of this node; writes are delayed", "retry_every", maxRetry, "err", nameErr)
		helpers.Go(func() { e.retryName(ctx, g.Self().Node) })
	}
	for {
		ev, err := g.Next(ctx)
		if err != nil {
			if e.ctx.Err() != nil {
				// Leave the process group cleanly, so that the other members do not have
				// to wait for failure detection.
				bye, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
				_ = g.Leave(bye)
				stop()
			}
			return err
		}
		var in replica.Event
		switch ev := ev.(type) {
		case *messaging.ConfigChange:
			in = &replica.View{Change: ev}
		case *messaging.Message:
			in = &replica.Deliver{From: ev.From, Body: ev.Body, Transitional: ev.Transitional}
		default:
			continue
		}
		if err := e.post(ctx, in); err != nil {
			return err
		}
	}
}

// watchQuorum passes the quorum views to the replica until ctx ends.
func (e *Engine) watchQuorum(ctx context.Context) {
	for logged := false; ctx.Err() == nil; {
		err := e.forwardQuorumViews(ctx)
		sleepOrWake(ctx, e.clk, maxRetry, nil)
		if ctx.Err() == nil && !logged {
			e.cfg.Log.Warn("cannot watch quorum; configuration changes may be delayed", "retry_every", maxRetry, "err", err)
			logged = true
		}
	}
}

func (e *Engine) forwardQuorumViews(ctx context.Context) error {
	watch, err := e.cfg.Bus.WatchQuorum(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = watch.Close() }()
	for {
		view, err := watch.Next(ctx)
		if err != nil {
			return err
		}
		if err := e.post(ctx, &replica.Quorum{View: view}); err != nil {
			return err
		}
	}
}

// A burster is a connection to a process group that supports sending several messages at once. The sender calls
// ExpectBurst before it sends the messages, and the group then passes them to the messaging layer together. Without
// that call, the first message would travel alone and cost each replica an extra disk sync.
type burster interface{ ExpectBurst() }

func (e *Engine) sendAll(ctx context.Context, fail context.CancelFunc, g messaging.Group) {
	writers, sent := 0, time.Duration(0) // how many writes were in flight at the previous send, and when that was
	for {
		bodies, ok := e.out.take(ctx)
		if !ok {
			return
		}
		if e.clk.Now()-sent > burstTimeout {
			writers = 0
		}
		if writers >= batchThreshold {
			bodies = e.collectBatch(ctx, bodies, writers)
		}
		writers, sent = int(e.requests.Load()), e.clk.Now()
		if b, ok := g.(burster); ok && len(bodies) > 1 {
			b.ExpectBurst()
		}
		for _, b := range bodies {
			if err := g.Multicast(ctx, b); err != nil {
				if ctx.Err() == nil {
					e.cfg.Log.Warn("cannot send message to the other replicas", "bytes", len(b), "err", err)
				}
				fail()
				return
			}
		}
	}
}

// collectBatch waits for more outgoing messages, so that they can be sent as one batch. It returns once
// it has as many messages as there are concurrent writers, or after maxBatchDelay.
func (e *Engine) collectBatch(ctx context.Context, bodies [][]byte, writers int) [][]byte {
	expired, t := after(e.clk, maxBatchDelay)
	defer t.Stop()
	for len(bodies) < writers {
		select {
		case <-e.out.more:
			bodies = append(bodies, e.out.drain()...)
		case <-expired:
			return bodies
		case <-ctx.Done():
			return bodies
		}
	}
	return bodies
}

// learnName records this node's ID and looks up its name.
func (e *Engine) learnName(ctx context.Context, id messaging.NodeID) error {
	e.mu.Lock()
	e.id = id
	known := e.name != ""
	e.mu.Unlock()
	if known {
		return nil
	}
	st, err := e.cfg.Bus.Status(ctx)
	name := st.Name
	if err == nil && name == "" {
		name, err = os.Hostname() // as Pacemaker does if corosync.conf has no node names
	}
	if err != nil {
		return err
	}
	e.setName(name)
	return nil
}

// retryName repeats the lookup of this node's name until it succeeds or ctx ends. Every write
// needs the name.
//
// It is not enough to repeat the lookup whenever the engine rejoins the process group. The lookup uses a separate
// connection, so it can fail while the engine stays in the group.
func (e *Engine) retryName(ctx context.Context, id messaging.NodeID) {
	for wait := firstRetry; ctx.Err() == nil; wait = min(2*wait, maxRetry) {
		sleepOrWake(ctx, e.clk, wait, nil)
		if e.learnName(ctx, id) == nil {
			return
		}
	}
}

func (e *Engine) setName(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if name != "" && e.name == "" {
		e.name = name
		close(e.named)
	}
}

// waitForIdentity returns the ID and name of this node. It waits until the name is known,
// which is after the first contact with the messaging layer.
func (e *Engine) waitForIdentity(ctx context.Context) (messaging.NodeID, string) {
	select {
	case <-e.named:
	case <-ctx.Done():
	case <-e.ctx.Done():
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.id, e.name
}
