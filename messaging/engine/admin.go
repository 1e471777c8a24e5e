// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
)

// ErrKilled is returned by [Engine.Run] if another node killed this daemon with
// corosync-cfgtool -k, or through libcfg as dlm_controld does.
var ErrKilled = fmt.Errorf("%w: another node killed this daemon", messaging.ErrClosed)

// WatchCmap watches the keys that have the given prefix.
func (b *Bus) WatchCmap(_ context.Context, prefix string) (messaging.CmapWatch, error) {
	if strings.HasPrefix(prefix, statsPrefix) {
		return nil, fmt.Errorf("%w: statistics are computed on demand and cannot be watched", messaging.ErrInvalid)
	}
	return b.e.cfg.Cmap.Watch(prefix)
}

// KillNode makes the daemon on another node exit.
func (b *Bus) KillNode(ctx context.Context, node messaging.NodeID) error {
	var known bool
	if err := b.e.call(ctx, func() { known = slices.Contains(b.e.ringSet, node) }); err != nil {
		return err
	}
	if !known {
		return fmt.Errorf("%w: node %d is not a member", messaging.ErrNoNode, node)
	}
	return b.runOperation(ctx, operation{Op: opKill, Node: node})
}

// handleKill handles a kill request, and stops the engine if this node is its target.
func (e *Engine) handleKill(s *cpg.Service, op *operation) {
	e.cfg.Log.Warn("received a request to kill the messaging daemon of a node", "node", uint32(op.Node), "by", uint32(s.From))
	if op.Node == e.cfg.Self {
		e.announce("error", "CFG", "Killed by node %d: killed by cfgtool or another client of libcfg", s.From)
		e.fail(fmt.Errorf("%w (node %d)", ErrKilled, s.From))
	}
}

// GuardShutdown sets the function that [Bus.TryShutdown] asks for consent.
func (e *Engine) GuardShutdown(ask func(context.Context) error) { e.askToShutDown.Store(&ask) }

// TryShutdown calls [Bus.Shutdown], unless the function that was passed to [Engine.GuardShutdown] returns an error.
func (b *Bus) TryShutdown(ctx context.Context) error {
	if ask := b.e.askToShutDown.Load(); ask != nil {
		if err := (*ask)(ctx); err != nil {
			return err
		}
	}
	return b.Shutdown(ctx)
}

// ReopenLogs closes and reopens the log files.
func (b *Bus) ReopenLogs(context.Context) error {
	if b.e.cfg.ReopenLogs == nil {
		return nil
	}
	return b.e.cfg.ReopenLogs()
}
