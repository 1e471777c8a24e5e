// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/login"
)

const (
	maxFailures      = 5 // failed logins allowed per user and address within failureWindow
	failureWindow    = time.Minute
	checksAtOnce     = 20
	checksPerAddress = 5 // limits concurrent password checks, so that one address cannot block all logins
)

type attempt struct {
	user [sha256.Size]byte // the user name, hashed so that a long name takes no extra memory
	from netip.Addr
}

// A loginLimiter limits the rate of password guesses. It counts the guesses per client
// address, so an attacker cannot lock out a user who logs in from another address.
//
// The limiter's memory use is bounded. It remembers each attempt only for failureWindow, and
// the console can check only a limited number of passwords in that time.
type loginLimiter struct {
	mu      sync.Mutex
	tries   map[attempt][]time.Time // the fields tries and running are guarded by mu
	running []netip.Addr
}

// beginAttempt starts a login attempt. The attempt counts as failed until endAttempt reports
// success.
func (g *loginLimiter) beginAttempt(a attempt) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	old := func(t time.Time) bool { return time.Since(t) >= failureWindow }
	maps.DeleteFunc(g.tries, func(_ attempt, at []time.Time) bool { return old(at[len(at)-1]) })
	recent := slices.DeleteFunc(slices.Clone(g.tries[a]), old)
	own := slices.DeleteFunc(slices.Clone(g.running), func(from netip.Addr) bool { return from != a.from })
	switch {
	case len(recent) >= maxFailures:
		return refuse(http.StatusTooManyRequests, "Too many failed logins from your address. Try again in a minute.")
	case len(g.running) >= checksAtOnce || len(own) >= checksPerAddress:
		return refuse(http.StatusTooManyRequests, "Too many logins are in progress. Try again in a moment.")
	}
	g.tries[a], g.running = append(recent, time.Now()), append(g.running, a.from)
	return nil
}

func (g *loginLimiter) endAttempt(a attempt, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.running, a.from)
	g.running = slices.Delete(g.running, i, i+1)
	if ok {
		delete(g.tries, a)
	}
}

func (c *call) verify(name string) (feed.Backend, error) {
	from, _ := netip.ParseAddrPort(c.r.RemoteAddr) // all requests without an address share one limit
	a := attempt{sha256.Sum256([]byte(strings.ToLower(name))), from.Addr().Unmap()}
	if err := c.limiter.beginAttempt(a); err != nil {
		c.logRefusal(c.r, name, "there were too many login attempts")
		return feed.Backend{}, err
	}
	floor := time.After(c.cfg.LoginTime)
	b, err := c.cfg.Login(name, c.r.PostFormValue("password"))
	<-floor
	c.limiter.endAttempt(a, err == nil)
	if err == nil {
		c.cfg.Log.Info("password accepted", "user", name, "from", a.from)
		return b, nil
	}
	c.cfg.Log.Warn("login failed", "user", fmt.Sprintf("%.64s", name), "from", a.from, "error", err)
	if errors.Is(err, login.ErrRefused) {
		return b, refuse(http.StatusForbidden, "The user name or password is wrong, or the account is not allowed to log in.")
	}
	return b, refuse(http.StatusServiceUnavailable,
		"The login service is unavailable. On "+c.cfg.Node+", run systemctl status quorate-console-login.socket")
}

// login handles a login request. If the request comes from the page's script, the response contains
// the session cookie and the action key, so the user can make changes. A plain form submission gets
// only the cookie, so that session is read-only.
func (c *call) login() error {
	name, key := strings.TrimSpace(c.r.PostFormValue("user")), ""
	b, err := c.verify(name)
	if err == nil {
		key, err = c.createSession(name, b)
	}
	next := c.get("next")
	if !localPath.MatchString(next) {
		next = "/"
	}
	switch script := c.r.Header.Get(keyHeader) != ""; {
	case err != nil && script:
		return err
	case err != nil:
		return c.loginPage(explainError(err).code, err.Error(), next)
	case script:
		fmt.Fprint(c.w, key)
	default:
		http.Redirect(c.w, c.r, next, http.StatusSeeOther)
	}
	return nil
}

var localPath = regexp.MustCompile(`^/[a-z]*(\?[!-~]*)?$`)

func (c *call) loginPage(code int, problem, next string) error {
	// When the user follows a link from another site, the browser omits the session cookie, so
	// a logged-in user lands on the login page. Make the page reload itself once. The reload
	// is a same-site request, which includes the cookie.
	reload := c.r.Header.Get("Sec-Fetch-Site") == "cross-site"
	return c.render(code, "login", map[string]any{"Node": c.cfg.Node, "Problem": problem, "Next": next, "Reload": reload})
}

// unlock checks the user's password again and gives the session a new action key, which
// allows changes.
func (c *call) unlock() error {
	if err := c.requireAccount(); err != nil {
		return err
	}
	b, err := c.verify(c.user)
	if err != nil {
		return err
	}
	b.Close()
	key, digest := newSecret()
	c.locked(func() { c.key, c.active = digest, time.Now() })
	fmt.Fprint(c.w, key)
	return nil
}

func (c *call) logout() error {
	c.locked(func() { c.endLocked(c.session) })
	c.setCookie("", -1)
	http.Redirect(c.w, c.r, "/", http.StatusSeeOther)
	return nil
}
