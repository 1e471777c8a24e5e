// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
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

// errPollIsOpen reports that another client is asking to shut down.
var errPollIsOpen = fmt.Errorf("%w: another request to shut down is in progress", messaging.ErrAgain)

// askToShutDown polls the trackers other than the asker, which may be nil. It returns nil if the daemon may shut down.
func (s *server) askToShutDown(ctx context.Context, asker *cfgClient, mode uint32) error {
	var gone <-chan struct{}
	if asker != nil {
		gone = asker.Gone()
	}
	poll := s.shutdown.open(asker, mode)
	if poll == nil {
		return errPollIsOpen
	}
	mayIgnore := false
	select {
	case <-poll.done:
		mayIgnore = mode == shutdownRegardless
	case <-time.After(s.shutdownTimeout(ctx)):
		mayIgnore = mode == shutdownRegardless
	case <-gone:
	case <-ctx.Done():
	}
	refusers := s.shutdown.end()
	if len(refusers) == 0 || mayIgnore {
		return nil
	}
	s.Log.Warn("not shutting down, because local programs have not agreed; stop them first", "pids", refusers)
	return fmt.Errorf("%w: the processes %v have not agreed to the shutdown; stop them first, or force the shutdown",
		messaging.ErrAgain, refusers)
}

func (g *cfgClient) tryShutdown(ctx context.Context, request, _ qb.Message) code {
	switch mode := request.Uint32(16); mode {
	case shutdownIfAgreed, shutdownRegardless:
		if err := g.askToShutDown(ctx, g, mode); errors.Is(err, errPollIsOpen) {
			return errExist
		} else if err != nil {
			return errBusy
		}
	case shutdownAtOnce:
	default:
		return errInvalidParam
	}
	g.Log.Info("shutting down at the request of a local program", "pid", g.Cred.PID)
	g.mustShutDown = true
	return ok
}

func (s *server) shutdownTimeout(ctx context.Context) time.Duration {
	entries, _ := s.Engine.Bus(0).Cmap(ctx, shutdownTimeoutKey)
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

func (g *cfgClient) startTracking(ctx context.Context, _, _ qb.Message) code {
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
