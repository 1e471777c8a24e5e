// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/job"
)

const (
	cookieName = "__Host-quorate"
	keyHeader  = "X-Quorate-Key"

	sessionLife = 8 * time.Hour
	idleLimit   = 15 * time.Minute
	maxSessions = 64
	maxStreams  = 16 // per session
	maxTasks    = 8  // concurrent jobs and reports per account

	beatPeriod = 5 * time.Second
	// minEventInterval is the minimum time between events. It batches the changes of a busy cluster.
	minEventInterval = 200 * time.Millisecond
)

var (
	errNoSession = refusal{http.StatusUnauthorized, "Log in first."}
	errLocked    = refusal{http.StatusLocked, "Enter your password to make changes."}
)

// An account holds what the sessions of one user share: a login helper process and a feed
// of the cluster's state.
type account struct {
	feed     *feed.Feed
	end      func()
	holds    int // the number of sessions and tasks that use the account
	tasks    int
	checks   map[string]deviceCheck
	report   *report
	releases cached[map[string]string]
	revoked  error // why the account can no longer be used

	check    func() error // asks the login helper whether the user may still act
	checking sync.Mutex   // held during a call of check
}

type session struct {
	*account
	id, key [sha256.Size]byte // digests of the session cookie and the action key
	user    string
	active  time.Time
	streams int
	expiry  *time.Timer
	over    chan struct{}
	jobs    []*job.Job // the jobs that have not been dismissed
}

func newSecret() (text string, digest [sha256.Size]byte) {
	text = rand.Text() + rand.Text()
	return text, sha256.Sum256([]byte(text))
}

func (c *call) authorize(n authLevel) error {
	if n == authNone {
		return nil
	}
	hasKey, idle := false, false
	c.locked(func() {
		if c.session = c.sessionLocked(); c.session != nil {
			hasKey, idle = sha256.Sum256([]byte(c.r.Header.Get(keyHeader))) == c.key, time.Since(c.active) > idleLimit
		}
	})
	switch {
	case c.session == nil:
		return c.refuseCookie()
	case n == authCookie:
		return nil
	case !hasKey:
		c.logRefusal(c.r, c.user, "the cookie came without the session's action key")
		return errLocked
	}
	if err := c.requireAccount(); err != nil {
		return err
	}
	if idle {
		return errLocked
	}
	c.locked(func() { c.active = time.Now() })
	return nil
}

// cookie returns the digest of the request's session cookie, and whether the request has such a cookie.
func (c *call) cookie() (id [sha256.Size]byte, ok bool) {
	sent, err := c.r.Cookie(cookieName)
	if err != nil {
		return id, false
	}
	return sha256.Sum256([]byte(sent.Value)), true
}

func (c *call) sessionLocked() *session {
	id, _ := c.cookie()
	return c.sessions[id]
}

func (c *call) setCookie(v string, maxAge int) {
	http.SetCookie(c.w, &http.Cookie{
		Name:     cookieName,
		Value:    v,
		Path:     "/",
		MaxAge:   maxAge,
		Secure:   true,
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
}

// createSession creates a login session and returns its action key, the secret that allows changes. It takes
// ownership of the backend b, so the caller must not close it.
func (c *call) createSession(name string, b feed.Backend) (string, error) {
	c.mu.Lock()
	a := c.accounts[b.Identity]
	c.mu.Unlock()
	dead := a != nil && !a.feed.Alive()
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.stop:
		b.Close()
		return "", refuse(http.StatusServiceUnavailable, "The console is shutting down.")
	default:
	}
	a = c.accounts[b.Identity]
	if a == nil || dead {
		a = c.openLocked(b)
	} else {
		b.Close()
	}
	a.holds++
	if old := c.sessionLocked(); old != nil {
		c.endLocked(old)
	}
	// If the session limit has been reached, end one session to make room. Count each account's sessions and background
	// tasks together, and choose the account with the highest count. End that account's least recently used session.
	if len(c.sessions) >= maxSessions {
		c.endLocked(slices.MaxFunc(slices.Collect(maps.Values(c.sessions)), func(x, y *session) int {
			return cmp.Or(x.holds-y.holds, y.active.Compare(x.active))
		}))
	}
	token, id := newSecret()
	key, keyDigest := newSecret()
	s, server := &session{account: a, id: id, key: keyDigest, user: name, active: time.Now(), over: make(chan struct{})}, c.Server
	s.expiry = time.AfterFunc(sessionLife, func() { server.locked(func() { server.endLocked(s) }) })
	c.sessions[id] = s
	c.setCookie(token, 0)
	return key, nil
}

func (s *Server) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *Server) openLocked(b feed.Backend) *account {
	ctx, cancel := context.WithCancel(context.Background())
	a := &account{end: cancel, checks: map[string]deviceCheck{}, check: b.Check}
	b.Check = func() error { return s.checkAccount(a) } // a check by a job also ends the sessions
	a.feed = feed.New(b, s.cfg.Node, &s.shelf)
	s.wg.Go(func() { s.watchAccount(ctx, a) })
	s.accounts[b.Identity] = a
	s.wg.Go(func() {
		a.feed.Run(ctx)
		b.Close()
	})
	return a
}

func (s *Server) endLocked(ses *session) {
	if s.sessions[ses.id] == ses {
		delete(s.sessions, ses.id)
		s.ended = append(s.ended[max(0, len(s.ended)+1-maxEnded):], endedSession{ses.id, ses.user, ses.revoked})
		ses.expiry.Stop()
		close(ses.over)
		s.releaseLocked(ses.account)
	}
}

func (s *Server) releaseLocked(a *account) {
	a.holds--
	if a.holds > 0 {
		return
	}
	a.end()
	a.report.discard()
	maps.DeleteFunc(s.accounts, func(_ string, other *account) bool { return other == a })
}

// startBackgroundTask starts a task that outlives the request. The given callback prepares the task and is called
// synchronously. It returns a second function, which does the actual work in a new goroutine. The task keeps
// running even if the user logs out. For example, a task that moves a resource must still remove its temporary
// constraint.
func (c *call) startBackgroundTask(start func() (func(context.Context), error)) error {
	s, a, room := c.Server, c.account, false
	s.locked(func() {
		room = s.sessions[c.id] != nil && a.tasks < maxTasks
		if room {
			a.holds++
			a.tasks++
		}
	})
	if !room {
		return refuse(http.StatusTooManyRequests, "Too many of your actions are still running. Wait for one to finish.")
	}
	run, err := start()
	ctx, cancel := context.WithCancel(context.Background())
	s.wg.Go(func() {
		select {
		case <-s.stop:
			cancel()
		case <-ctx.Done():
		}
	})
	s.wg.Go(func() {
		if err == nil {
			run(ctx)
		}
		cancel()
		s.locked(func() { a.tasks--; s.releaseLocked(a) })
	})
	return err
}

// streamEvents sends server-sent events that tell a browser tab to fetch its page again. Every
// event carries the node's time.
func (c *call) streamEvents() error {
	open := 0
	c.scene = nil // Release the cluster state, because an event stream can last for hours.
	c.locked(func() { c.streams++; open = c.streams })
	defer c.locked(func() { c.streams-- })
	if open > maxStreams {
		return refuse(http.StatusTooManyRequests, "Too many tabs are open.")
	}
	c.w.Header().Set("Content-Type", "text/event-stream")
	out := http.NewResponseController(c.w)
	// Remove the read deadline. This fails only if the connection does not support deadlines, and then there is no
	// deadline to remove.
	_ = out.SetReadDeadline(time.Time{})
	for event, changed := "changed", c.feed.Changed(); ; {
		c.feed.Watched()
		_ = out.SetWriteDeadline(time.Now().Add(3 * beatPeriod))
		fmt.Fprintf(c.w, "event: %s\ndata: %d\n\n", event, time.Now().UnixMilli())
		if out.Flush() != nil || !feed.Pause(c.r.Context(), minEventInterval, nil) {
			return nil
		}
		select {
		case <-changed:
			event, changed = "changed", c.feed.Changed()
		case <-time.After(beatPeriod - minEventInterval):
			event = "beat"
		case <-c.over:
			return nil
		case <-c.r.Context().Done():
			return nil
		}
	}
}
