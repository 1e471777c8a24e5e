// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
)

// These are the modes of a request to shut down.
const (
	shutdownIfAgreed   = 0
	shutdownRegardless = 1 // ask the other programs, but ignore their replies
	shutdownAtOnce     = 2
)

const (
	shutdownEvent = 10
	// The key shutdownTimeoutKey holds the number of milliseconds for which a poll waits for replies.
	shutdownTimeoutKey     = "cfg.shutdown_timeout"
	defaultShutdownTimeout = 5 * time.Second
)

// shutdownPolls asks the programs that track libcfg whether the daemon may shut down.
type shutdownPolls struct {
	mu       sync.Mutex
	trackers map[*cfgClient]bool // guarded by mu
	current  *shutdownPoll       // guarded by mu; nil between polls
}

// The fields of a shutdownPoll are guarded by shutdownPolls.mu.
type shutdownPoll struct {
	mode     uint32
	awaited  map[*cfgClient]bool
	refusers []int32       // process IDs
	done     chan struct{} // closed when no reply is awaited
}

func (p *shutdownPoll) ask(g *cfgClient) {
	p.awaited[g] = true
	select {
	case <-g.asked: // replace a question that the client has not been sent yet
	default:
	}
	g.asked <- p.mode
}

// record counts a reply, and reports whether it was awaited.
func (p *shutdownPoll) record(g *cfgClient, agrees bool) bool {
	if p == nil || !p.awaited[g] {
		return false
	}
	delete(p.awaited, g)
	if !agrees {
		p.refusers = append(p.refusers, g.Cred.PID)
	}
	if len(p.awaited) == 0 {
		close(p.done)
	}
	return true
}

// open starts a poll. It returns nil if another one is in progress.
func (s *shutdownPolls) open(asker *cfgClient, mode uint32) *shutdownPoll {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		return nil
	}
	p := &shutdownPoll{mode: mode, awaited: map[*cfgClient]bool{}, done: make(chan struct{})}
	for g := range s.trackers {
		if g != asker {
			p.ask(g)
		}
	}
	if len(p.awaited) == 0 {
		close(p.done)
	}
	s.current = p
	return p
}

// end ends the current poll, and returns the process IDs of those who have refused or have not replied.
func (s *shutdownPolls) end() []int32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.current
	s.current = nil
	for g := range p.awaited {
		p.refusers = append(p.refusers, g.Cred.PID)
	}
	return p.refusers
}

func (g *cfgClient) tryShutdown(ctx context.Context, request, _ qb.Message) code {
	mode := request.Uint32(16)
	if mode > shutdownAtOnce {
		return errInvalidParam
	}
	if mode != shutdownAtOnce {
		poll := g.shutdown.open(g, mode)
		if poll == nil {
			return errExist
		}
		isCanceled := false
		select {
		case <-poll.done:
		case <-time.After(g.shutdownTimeout(ctx)):
		case <-g.Gone():
			isCanceled = true
		case <-ctx.Done():
			isCanceled = true
		}
		refusers := g.shutdown.end()
		if len(refusers) > 0 && (mode == shutdownIfAgreed || isCanceled) {
			g.Log.Warn("not shutting down, because local programs have not agreed; stop them first", "pids", refusers)
			return errBusy
		}
	}
	g.Log.Info("shutting down at the request of a local program", "pid", g.Cred.PID)
	g.mustShutDown = true
	return ok
}

func (g *cfgClient) shutdownTimeout(ctx context.Context) time.Duration {
	entries, _ := g.bus.Cmap(ctx, shutdownTimeoutKey)
	if len(entries) > 0 && entries[0].Key == shutdownTimeoutKey {
		if ms, err := strconv.ParseUint(entries[0].Value, 10, 32); err == nil {
			return time.Duration(ms) * time.Millisecond
		}
	}
	return defaultShutdownTimeout
}

func (g *cfgClient) replyToShutdown(_ context.Context, request, _ qb.Message) code {
	g.shutdown.mu.Lock()
	defer g.shutdown.mu.Unlock()
	if !g.shutdown.current.record(g, request.Uint32(16) != 0) {
		return errAccess
	}
	return ok
}

// startTracking gives the client a veto, so it needs more than read access.
func (g *cfgClient) startTracking(ctx context.Context, _, _ qb.Message) code {
	if !g.policy.Permits(g.Cred, ipc.AccessWrite) {
		return errAccess
	}
	if g.tracking.isRunning() {
		return ok
	}
	g.tracking.start(ctx, g.client, func(ctx context.Context) error {
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case mode := <-g.asked:
				if err := g.Send(ctx, qb.NewMessage(shutdownEvent, 32, uint32(ok)).Set32(24, mode)); err != nil {
					return err
				}
			}
		}
	})
	g.shutdown.mu.Lock()
	defer g.shutdown.mu.Unlock()
	g.shutdown.trackers[g] = true
	if p := g.shutdown.current; p != nil && len(p.awaited) > 0 {
		p.ask(g)
	}
	return ok
}

// stopTracking also counts as consent to a shutdown.
func (g *cfgClient) stopTracking(context.Context, qb.Message, qb.Message) code {
	g.tracking.stop()
	g.shutdown.mu.Lock()
	defer g.shutdown.mu.Unlock()
	delete(g.shutdown.trackers, g)
	g.shutdown.current.record(g, true)
	select {
	case <-g.asked:
	default:
	}
	return ok
}
