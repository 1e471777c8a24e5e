// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"context"
	"crypto/sha256"
	"errors"
	"html/template"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/peers"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
)

const (
	maxBody        = 1 << 20
	maxTextBody    = 16 << 20 // the size limit for a request that contains a configuration
	requestTimeout = 45 * time.Second
	planTimeout    = 10 * time.Second
	plansAtOnce    = 2
	plansQueued    = 8

	policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; " +
		"frame-ancestors 'none'; base-uri 'none'; require-trusted-types-for 'script'; trusted-types parts"
)

// Config holds the settings and dependencies of a Server.
type Config struct {
	Node string // this machine's name
	// Login checks a password and returns the user's connections to the daemons, or
	// login.ErrRefused.
	Login func(name, password string) (feed.Backend, error)
	// LoginTime is the minimum duration of a login attempt, so that the response time does
	// not reveal why a login failed.
	LoginTime time.Duration
	Summary   func() ([]byte, error) // a peers.Summary as JSON
	Settings  string                 // the directory that contains the files "clusters" and "tokens"
	Manual    fs.FS                  // the installed manual, or nil
	Log       *slog.Logger
}

// A Server is the console's http.Handler.
type Server struct {
	cfg              Config
	handler          http.Handler
	pages            *template.Template
	planning, queued chan struct{}
	limiter          loginLimiter
	refusals         refusalLimiter
	shelf            feed.Shelf
	summary          cached[[]byte]
	clusters         cached[[]peers.Peer]
	stop             chan struct{}
	wg               sync.WaitGroup

	mu       sync.Mutex // guards the fields below, and the mutable fields of sessions and accounts
	sessions map[[sha256.Size]byte]*session
	accounts map[string]*account
	ended    []endedSession // oldest first
}

// An authLevel says which credentials a route requires.
type authLevel int

const (
	authNone authLevel = iota
	authCookie
	authCookieAndKey
)

type route struct {
	pattern string
	need    authLevel
	serve   func(*call) error
}

func routes() []route {
	return []route{
		{"GET /assets/{name}", authNone, (*call).asset},
		{"GET /summary", authNone, (*call).shareSummary},
		{"POST /login", authNone, (*call).login},
		{"POST /logout", authCookie, (*call).logout},
		{"POST /unlock", authCookie, (*call).unlock},
		{"GET /events", authCookie, (*call).streamEvents},
		{"GET /{$}", authCookie, (*call).statusPage},
		{"GET /services", authCookie, (*call).servicesPage},
		{"GET /service", authCookie, (*call).servicePage},
		{"GET /find", authCookie, (*call).findPage},
		{"GET /nodes", authCookie, (*call).nodesPage},
		{"GET /constraints", authCookie, plain("constraints", "Constraints")},
		{"GET /tickets", authCookie, plain("tickets", "Tickets")},
		{"GET /fencing", authCookie, (*call).fencingPage},
		{"GET /history", authCookie, withSchedulerLimit((*call).historyPage)},
		{"GET /input", authCookie, withSchedulerLimit((*call).download)},
		{"GET /whatif", authCookie, withSchedulerLimit((*call).whatIfPage)},
		{"GET /add", authCookie, (*call).addPage},
		{"GET /edit", authCookie, (*call).formPage},
		{"GET /roles", authCookie, (*call).rolesPage},
		{"GET /clusters", authCookie, (*call).clustersPage},
		{"GET /report", authCookie, (*call).reportPage},
		{"GET /report.tar.gz", authCookie, (*call).reportFile},
		{"GET /help", authCookie, (*call).helpPage},
		{"GET /job", authCookie, (*call).showJob},
		{"GET /", authCookie, func(*call) error { return refuse(http.StatusNotFound, "There is no such page.") }},
		// These two routes change nothing. They use POST only because the submitted forms
		// are large and contain secrets.
		{"POST /check", authCookie, withSchedulerLimit((*call).checkForm)},
		{"POST /plan", authCookie, withSchedulerLimit((*call).showPlan)},
		{"POST /apply", authCookieAndKey, withSchedulerLimit((*call).handleApply)},
		{"POST /keep", authCookieAndKey, (*call).handleKeep},
		{"POST /check-device", authCookieAndKey, (*call).checkDevice},
		{"POST /report", authCookieAndKey, (*call).beginReport},
		{"POST /active", authCookieAndKey, func(*call) error { return nil }},
	}
}

// New returns a server. The caller must call Close.
func New(cfg Config) *Server {
	s := &Server{
		cfg: cfg, pages: parsePages(), stop: make(chan struct{}),
		planning: make(chan struct{}, plansAtOnce), queued: make(chan struct{}, plansAtOnce+plansQueued),
		limiter:  loginLimiter{tries: map[attempt][]time.Time{}},
		sessions: map[[sha256.Size]byte]*session{}, accounts: map[string]*account{},
	}
	mux := http.NewServeMux()
	for _, rt := range routes() {
		mux.HandleFunc(rt.pattern, func(w http.ResponseWriter, r *http.Request) {
			c := &call{Server: s, w: w, r: r}
			if err := c.serve(rt); err != nil {
				c.fail(err)
			}
		})
	}
	sameOrigin := http.NewCrossOriginProtection()
	sameOrigin.SetDenyHandler(http.HandlerFunc(s.refuseCrossOrigin))
	s.handler = sameOrigin.Handler(mux)
	return s
}

// ServeHTTP implements [http.Handler]. It does not set HSTS, which would apply to every port of the
// host.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	s.handler.ServeHTTP(w, r)
}

// Close ends all sessions and jobs, and waits for them.
func (s *Server) Close() {
	s.mu.Lock()
	close(s.stop)
	for _, ses := range s.sessions {
		s.endLocked(ses)
	}
	s.mu.Unlock()
	s.wg.Wait()
	s.refusals.flush(s.cfg.Log)
}

// A call holds the state that a handler needs to serve one HTTP request.
type call struct {
	*Server
	*session // nil if the route needs no session
	w        http.ResponseWriter
	r        *http.Request
	scene    *view.Scene
	recent   *[]*view.Moment // the recent scheduler runs, once they have been loaded
}

func (c *call) get(name string) string { return c.r.Form.Get(name) }

func (c *call) serve(rt route) (err error) {
	if err := c.authorize(rt.need); err != nil {
		return err
	}
	limit := int64(maxBody)
	if slices.Contains([]string{"/check", "/plan", "/apply"}, c.r.URL.Path) {
		limit = maxTextBody
	}
	c.r.Body = http.MaxBytesReader(c.w, c.r.Body, limit)
	if err := c.r.ParseForm(); err != nil {
		return refuse(http.StatusBadRequest, "The request is invalid: "+err.Error())
	}
	if c.r.URL.Path != "/events" {
		ctx, cancel := context.WithTimeout(c.r.Context(), requestTimeout)
		defer cancel()
		c.r = c.r.WithContext(ctx)
	}
	if c.session != nil {
		if c.scene, err = c.feed.Scene(c.r.Context()); err != nil {
			return err
		}
	}
	return rt.serve(c)
}

// withSchedulerLimit wraps a handler that runs the scheduler. It limits how many such requests run at once, and
// for how long.
func withSchedulerLimit(serve func(*call) error) func(*call) error {
	return func(c *call) (err error) {
		select {
		case c.queued <- struct{}{}:
			defer func() { <-c.queued }()
		default:
			return refuse(http.StatusServiceUnavailable, "The console is busy with other plans. Try again in a moment.")
		}
		select {
		case c.planning <- struct{}{}:
			defer func() { <-c.planning }()
		case <-c.r.Context().Done():
			return c.r.Context().Err()
		}
		ctx, cancel := context.WithTimeout(c.r.Context(), planTimeout)
		defer cancel()
		c.r = c.r.WithContext(ctx)
		// Fetch the cluster state again, because the request may have waited in the queue.
		if c.scene, err = c.feed.Scene(ctx); err != nil {
			return err
		}
		return serve(c)
	}
}

type refusal struct {
	code int
	text string
}

func (r refusal) Error() string { return r.text }

func refuse(code int, text string) error { return refusal{code, text} }

// explainError maps an error to an HTTP status and a message.
func explainError(err error) refusal {
	switch r, ok := errors.AsType[refusal](err); {
	case ok:
		return r
	case errors.Is(err, cib.ErrDenied), errors.Is(err, crmd.ErrDenied), errors.Is(err, ipc.ErrDenied):
		return refusal{http.StatusForbidden, "Your role does not allow this: " + err.Error()}
	case errors.Is(err, ipc.ErrUnavailable):
		return refusal{http.StatusServiceUnavailable, "A daemon on this node is not responding. Try another node's console."}
	case errors.Is(err, context.DeadlineExceeded):
		return refusal{http.StatusServiceUnavailable, "The request timed out: " + err.Error()}
	}
	return refusal{http.StatusUnprocessableEntity, err.Error()}
}

func (c *call) fail(err error) {
	r := explainError(err)
	switch page := c.r.Method == http.MethodGet && c.r.URL.Path != "/job"; {
	case c.r.URL.Path == "/logout" && r.code == http.StatusUnauthorized: // the session has already ended
		err = c.loginPage(r.code, "", "/")
	case page && r == errNoSession:
		err = c.loginPage(r.code, "", c.r.URL.RequestURI())
	case page && r.code == http.StatusUnauthorized && c.r.URL.Path != "/summary":
		err = c.loginPage(r.code, r.text, c.r.URL.RequestURI())
	case page && c.scene != nil:
		err = c.render(r.code, "error", c.page("This page cannot be shown", r.text))
	}
	if err != nil {
		http.Error(c.w, r.text, r.code)
	}
}

// cacheAge is how long the console caches the replies of other programs.
const cacheAge = 4 * time.Second

type cached[T any] struct {
	mu    sync.Mutex
	at    time.Time // at, value and err are guarded by mu
	value T
	err   error
}

func (c *cached[T]) get(ask func() (T, error)) (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) > cacheAge {
		c.value, c.err = ask()
		c.at = time.Now()
	}
	return c.value, c.err
}
