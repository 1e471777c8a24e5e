// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/login"
)

const (
	// checkPeriod is the time between two checks of an account. Together with the login helper's timeout, it is less
	// than a minute.
	checkPeriod = 30 * time.Second
	// maxEnded limits the number of ended sessions that the server remembers.
	maxEnded = 4 * maxSessions

	// The log gets at most maxRefusals lines about refused requests in each refusalWindow, and at most
	// maxRefusalsPerAddress of them for one address, so that one client cannot hide the others.
	refusalWindow         = time.Minute
	maxRefusals           = 30
	maxRefusalsPerAddress = 5
)

// An endedSession lets the server say why a cookie is no longer valid.
type endedSession struct {
	id      [sha256.Size]byte
	user    string
	revoked error // the result of the account check that ended the session, if any
}

// checkAccount returns an error unless the account's user may still act. If the account has been revoked, checkAccount
// ends all of its sessions. The account then stays revoked, and the user must log in again.
func (s *Server) checkAccount(a *account) (err error) {
	a.checking.Lock() // each check starts a process, so run one at a time
	defer a.checking.Unlock()
	if s.locked(func() { err = a.revoked }); err != nil || a.check == nil {
		return err
	}
	err = a.check()
	if _, revoked := errors.AsType[*login.RevokedError](err); revoked {
		s.revoke(a, err)
	} else if err != nil {
		err = fmt.Errorf("the account could not be checked: %w", err)
	}
	return err
}

// watchAccount checks an account periodically until ctx is done. If a check cannot be made, the sessions end as well.
func (s *Server) watchAccount(ctx context.Context, a *account) {
	for feed.Pause(ctx, checkPeriod, nil) {
		if err := s.checkAccount(a); err != nil {
			s.revoke(a, err)
			return
		}
	}
}

func (s *Server) revoke(a *account, reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.revoked != nil {
		return
	}
	a.revoked = reason
	maps.DeleteFunc(s.accounts, func(_ string, other *account) bool { return other == a })
	for _, ses := range s.sessions {
		if ses.account == a {
			s.cfg.Log.Warn("session ended", "user", ses.user, "reason", reason)
			s.endLocked(ses)
		}
	}
}

// requireAccount refuses the request unless the user's account has just passed a check.
func (c *call) requireAccount() error {
	err := c.checkAccount(c.account)
	if err == nil {
		return nil
	}
	c.logRefusal(c.r, c.user, err.Error())
	if _, revoked := errors.AsType[*login.RevokedError](err); revoked {
		return loggedOut(err)
	}
	return refuse(http.StatusServiceUnavailable, "Nothing was changed, because "+err.Error()+".")
}

func loggedOut(reason error) error {
	return refuse(http.StatusUnauthorized, "You have been logged out, because "+reason.Error()+".")
}

// refuseCookie logs and refuses a request that belongs to no session.
func (c *call) refuseCookie() error {
	id, sent := c.cookie()
	var old endedSession
	c.locked(func() {
		if i := slices.IndexFunc(c.ended, func(e endedSession) bool { return e.id == id }); i >= 0 {
			old = c.ended[i]
		}
	})
	switch {
	case old.revoked != nil:
		c.logRefusal(c.r, old.user, old.revoked.Error())
		return loggedOut(old.revoked)
	case old.user != "":
		c.logRefusal(c.r, old.user, "the cookie belongs to a session that has ended")
	case sent:
		c.logRefusal(c.r, "", "the cookie is unknown")
	case c.r.Method != http.MethodGet: // a GET request without a cookie is an ordinary visit to the login page
		c.logRefusal(c.r, "", "the request has no cookie")
	}
	return errNoSession
}

func (s *Server) refuseCrossOrigin(w http.ResponseWriter, r *http.Request) {
	user := ""
	s.locked(func() {
		if ses := (&call{Server: s, r: r}).sessionLocked(); ses != nil {
			user = ses.user
		}
	})
	s.logRefusal(r, user, "the request comes from another origin")
	http.Error(w, "The request was refused, because it comes from another site.", http.StatusForbidden)
}

// logRefusal logs a refused request, with the address and the web origin from which it came.
func (s *Server) logRefusal(r *http.Request, user, reason string) {
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // all requests without an address share one limit
	key := refusalKey{from.Addr().Unmap(), fmt.Sprintf("%.64s", user), reason}
	if s.refusals.admit(key, s.cfg.Log) {
		s.cfg.Log.Warn("request refused", "reason", reason, "user", key.user, "from", key.from,
			"origin", fmt.Sprintf("%.128s", cmp.Or(r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site"))),
			"request", fmt.Sprintf("%.16s %.128s", r.Method, r.URL.Path))
	}
}

type refusalKey struct {
	from         netip.Addr
	user, reason string
}

// A refusalLimiter limits the rate of log lines about refused requests. The zero value is ready to use.
type refusalLimiter struct {
	mu      sync.Mutex // guards the fields below
	logged  []refusalKey
	omitted int
	window  *time.Timer // ends the current window; nil if there is none
}

// admit reports whether a refusal should be logged. The number of the others is logged at the end of the window.
func (l *refusalLimiter) admit(key refusalKey, log *slog.Logger) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.window == nil {
		l.window = time.AfterFunc(refusalWindow, func() { l.flush(log) })
	}
	sameAddress := slices.DeleteFunc(slices.Clone(l.logged), func(o refusalKey) bool { return o.from != key.from })
	if len(l.logged) >= maxRefusals || len(sameAddress) >= maxRefusalsPerAddress || slices.Contains(sameAddress, key) {
		l.omitted++
		return false
	}
	l.logged = append(l.logged, key)
	return true
}

// flush ends the current window.
func (l *refusalLimiter) flush(log *slog.Logger) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.window != nil {
		l.window.Stop()
	}
	if l.omitted > 0 {
		log.Warn("more requests were refused than logged", "omitted", l.omitted)
	}
	l.logged, l.omitted, l.window = nil, 0, nil
}
