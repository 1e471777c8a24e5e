// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pacemakerd

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/pcmkipc"
)

// Socket is the name of the socket.
const Socket = "pacemakerd"

// These are the states that a ping reports.
const (
	stateRunning  = "running"
	stateStopping = "shutting_down"
	stateComplete = "shutdown_complete"
)

const (
	// checkTimeout limits a check of the daemons.
	checkTimeout = 5 * time.Second
	// checkWait is how long an answer waits for a check. A slower check counts toward a later answer.
	checkWait = 500 * time.Millisecond
)

// A Service answers pings.
type Service struct {
	check func(context.Context) error
	now   func() time.Time

	watched, reported chan struct{}
	noteWatched       func()
	noteReported      func()

	mu       sync.Mutex
	state    string        // guarded by mu
	watchers int           // the number of connections from sbd; guarded by mu
	isEnding bool          // CompleteShutdown has been called; guarded by mu
	isOver   bool          // the last watcher has connected; guarded by mu
	lastGood int64         // when the last successful check began, in Unix time; guarded by mu
	checking chan struct{} // closed when the running check has ended, or nil; guarded by mu
}

// New returns a service. The function check returns an error unless the daemons answer, and now reads the wall clock.
func New(check func(context.Context) error, now func() time.Time) *Service {
	s := &Service{check: check, now: now, state: stateRunning, watched: make(chan struct{}), reported: make(chan struct{})}
	s.noteWatched = sync.OnceFunc(func() { close(s.watched) })
	s.noteReported = sync.OnceFunc(func() { close(s.reported) })
	return s
}

// Watched returns a channel that is closed once sbd has sent a ping.
func (s *Service) Watched() <-chan struct{} { return s.watched }

// BeginShutdown makes later pings report that the node is stopping.
func (s *Service) BeginShutdown() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == stateRunning {
		s.state = stateStopping
	}
}

// CompleteShutdown makes later pings report a clean stop. It returns a channel that is closed once sbd has disconnected.
//
// It first calls closeCIB, which must end sbd's connection to the CIB. With that connection open, sbd 1.5's watcher
// crashes when it learns of the stop, and the node is reset. Without SBD_SYNC_RESOURCE_STARTUP, the watcher may take
// the end of that connection for the clean stop, and disconnect before it is told.
func (s *Service) CompleteShutdown(closeCIB func()) <-chan struct{} {
	s.mu.Lock()
	s.isEnding, s.isOver = true, s.watchers > 0
	s.mu.Unlock()
	closeCIB()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = stateComplete
	return s.reported
}

// Accepts reports whether new connections should be accepted. After a clean stop, sbd starts a new watcher at once. That
// watcher must wait for the next controller, instead of being told of this stop again.
func (s *Service) Accepts() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.isOver
}

// A session is the state of one connection.
type session struct {
	*Service
	isAdmin bool
	isSBD   bool
	checks  sync.WaitGroup
}

// Handle serves a connection until ctx ends.
func (s *Service) Handle(ctx context.Context, c *pcmkipc.Conn) error {
	sess := &session{Service: s, isAdmin: c.Permits(ipc.AccessAdmin)}
	defer sess.end()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for {
		req, err := c.Next(ctx)
		if err != nil {
			return err
		}
		reply, err := sess.answer(ctx, req.XML)
		switch {
		case err != nil:
		case req.WantsResponse:
			err = c.Respond(req, reply)
		default:
			err = c.Notify(ctx, reply)
		}
		if err != nil {
			return err
		}
	}
}

func (s *session) end() {
	s.checks.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isSBD {
		return
	}
	s.watchers--
	if s.isEnding {
		s.noteReported()
	}
}

// answer returns the reply to a request. An error ends the connection.
func (s *session) answer(ctx context.Context, xml []byte) ([]byte, error) {
	req, err := document.ParseString(string(xml), document.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("pacemakerd: parse a request: %w", err)
	}
	if task := document.Get(req, "crm_task"); task != "ping" {
		return nil, fmt.Errorf("pacemakerd: the request %q is not supported; use systemctl to control the daemons", task)
	}
	if !s.isSBD && s.isAdmin && strings.Contains(document.Get(req, "crm_sys_from"), "sbd") {
		s.addWatcher()
	}
	select {
	case <-s.startCheck(ctx):
	case <-time.After(checkWait):
	}
	s.mu.Lock()
	state, lastGood := s.state, s.lastGood
	s.mu.Unlock()
	if state == stateComplete {
		lastGood = s.now().Unix() // Without a timestamp, sbd ignores the state.
	}
	reply := document.New("message", "t", "pacemakerd", "subt", "response", "crm_task", "ping",
		"reference", cmp.Or(document.Get(req, "reference"), "ping"))
	document.Add(document.Add(reply, "crm_xml"), "ping_response", "crm_subsystem", "pacemakerd", "result", "ok",
		"pacemakerd_state", state, "crm-timestamp", strconv.FormatInt(lastGood, 10))
	return document.Compact(reply), nil
}

// addWatcher records that the client is sbd.
func (s *session) addWatcher() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isSBD = true
	s.watchers++
	s.isOver = s.isOver || s.isEnding
	s.noteWatched()
}

// startCheck starts a check of the daemons unless one is running, and returns a channel that is closed when it has ended.
func (s *session) startCheck(ctx context.Context) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.checking != nil {
		return s.checking
	}
	done := make(chan struct{})
	s.checking = done
	s.checks.Go(func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		began := s.now().Unix()
		err := s.check(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.checking = nil; err == nil {
			s.lastGood = began
		}
	})
	return done
}
