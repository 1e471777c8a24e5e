// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd"
)

// Lazy stands in for an [Engine] that cannot be created until the messaging daemon has reported this node's ID.
// Until then, it reports that the controller is starting.
type Lazy struct {
	Node string // this node's name, as far as it is known
	e    atomic.Pointer[Engine]
}

// Set installs the engine.
func (l *Lazy) Set(e *Engine) { l.e.Store(e) }

func (l *Lazy) get() (*Engine, error) {
	if e := l.e.Load(); e != nil {
		return e, nil
	}
	return nil, crmd.ErrNoDC
}

// Health checks the engine, and returns nil if there is none yet.
func (l *Lazy) Health(ctx context.Context) error {
	if e := l.e.Load(); e != nil {
		return e.Health(ctx)
	}
	return nil
}

// Creditors returns the absent nodes that rely on this node to reset itself. It returns nil if the engine does not answer.
func (l *Lazy) Creditors(ctx context.Context) (names []string) {
	if e := l.e.Load(); e != nil {
		names, _ = queryLoop(ctx, e, e.core.Creditors)
	}
	return names
}

// As returns a controller that checks access for the given user. If there is no engine yet, As
// returns a placeholder that always reports that the controller is starting. The placeholder
// keeps doing so after an engine has been set, because forwarding calls to the engine would
// bypass the access checks.
func (l *Lazy) As(u acl.User) crmd.Controller {
	if e := l.e.Load(); e != nil {
		return e.As(u)
	}
	return &Lazy{Node: l.Node}
}

// Status implements [crmd.Controller].
func (l *Lazy) Status(ctx context.Context) (crmd.Status, error) {
	if e := l.e.Load(); e != nil {
		return e.Status(ctx)
	}
	return crmd.Status{Node: l.Node, State: "S_STARTING"}, nil
}

// NodeStatus implements [crmd.Controller].
func (l *Lazy) NodeStatus(ctx context.Context, node string) (crmd.Status, error) {
	e, err := l.get()
	if err != nil {
		return crmd.Status{}, err
	}
	return e.NodeStatus(ctx, node)
}

// Peers implements [crmd.Controller].
func (l *Lazy) Peers(ctx context.Context) ([]crmd.Peer, error) {
	e, err := l.get()
	if err != nil {
		return nil, err
	}
	return e.Peers(ctx)
}

// Fence implements [crmd.Controller].
func (l *Lazy) Fence(ctx context.Context, node, action string, timeout, delay time.Duration) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.Fence(ctx, node, action, timeout, delay)
}

// ConfirmFenced implements [crmd.Controller].
func (l *Lazy) ConfirmFenced(ctx context.Context, node string) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.ConfirmFenced(ctx, node)
}

// FenceHistory implements [crmd.Controller].
func (l *Lazy) FenceHistory(ctx context.Context, node string) ([]crmd.FenceEvent, error) {
	e, err := l.get()
	if err != nil {
		return nil, err
	}
	return e.FenceHistory(ctx, node)
}

// ClearFenceHistory implements [crmd.Controller].
func (l *Lazy) ClearFenceHistory(ctx context.Context, node string) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.ClearFenceHistory(ctx, node)
}

// FenceDevices implements [crmd.Controller].
func (l *Lazy) FenceDevices(ctx context.Context, node string) ([]string, error) {
	e, err := l.get()
	if err != nil {
		return nil, err
	}
	return e.FenceDevices(ctx, node)
}

// Cleanup implements [crmd.Controller].
func (l *Lazy) Cleanup(ctx context.Context, req crmd.CleanupRequest) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.Cleanup(ctx, req)
}

// Fail implements [crmd.Controller].
func (l *Lazy) Fail(ctx context.Context, resource, node string) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.Fail(ctx, resource, node)
}

// RemoveNode implements [crmd.Controller].
func (l *Lazy) RemoveNode(ctx context.Context, node string) error {
	e, err := l.get()
	if err != nil {
		return err
	}
	return e.RemoveNode(ctx, node)
}

// RequestShutdown implements [crmd.Controller]. It does nothing if there is no engine yet.
func (l *Lazy) RequestShutdown(ctx context.Context) error {
	if e := l.e.Load(); e != nil {
		return e.RequestShutdown(ctx)
	}
	return nil
}

// AgentMetadata implements [crmd.Controller].
func (l *Lazy) AgentMetadata(ctx context.Context, class, provider, typ string) (string, error) {
	e, err := l.get()
	if err != nil {
		return "", err
	}
	return e.AgentMetadata(ctx, class, provider, typ)
}

// Close implements [crmd.Controller].
func (l *Lazy) Close() error {
	if e := l.e.Load(); e != nil {
		return e.Close()
	}
	return nil
}
