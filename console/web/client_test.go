// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/consoletest"
)

// A client sends requests as a browser would.
type client struct {
	testing.TB
	*consoletest.Cluster
	server            *Server
	from, cookie, key string
	header            http.Header
	log               *logBuffer
}

func serve(t testing.TB, root *etree.Element) client {
	cluster := consoletest.New(root)
	log := &logBuffer{}
	s := New(Config{
		Node: "node2", Login: cluster.Login, Settings: t.TempDir(),
		Manual:  fstest.MapFS{"console.md": {Data: []byte("# The <web> console")}},
		Log:     slog.New(slog.NewMultiHandler(slog.NewTextHandler(log, nil), slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))),
		Summary: func() ([]byte, error) { return []byte(`{"verdict":"fine","at":"2000-01-01T00:00:00Z"}`), nil },
	})
	t.Cleanup(s.Close)
	return client{TB: t, Cluster: cluster, server: s, from: "192.0.2.1:1", log: log}
}

type logBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	return len(p), nil
}

// count returns the number of matches of a pattern in the log.
func (b *logBuffer) count(pattern string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(regexp.MustCompile(pattern).FindAll(b.text, -1))
}

// withExampleCluster runs a test against the example cluster consoletest.Shop, with a fake clock.
func withExampleCluster(t *testing.T, test func(c client)) {
	synctest.Test(t, func(t *testing.T) { test(serve(t, consoletest.CIB(t, 3, consoletest.Shop))) })
}

func advanceClock(d time.Duration) { <-time.After(d); synctest.Wait() }

func (c client) as(name string) client {
	c.cookie = ""
	w := c.do("POST /login", "password=right&user="+name)
	c.cookie, c.key = w.Result().Cookies()[0].Value, w.Body.String()
	return c
}

func (c client) do(line, body string) *httptest.ResponseRecorder {
	method, target, _ := strings.Cut(line, " ")
	ctx, cancel := context.WithTimeout(c.Context(), 12*time.Second) // this timeout ends an event stream
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, method, "https://node2:7630"+target, strings.NewReader(body))
	r.RemoteAddr = c.from
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set(keyHeader, cmp.Or(c.key, "none"))
	r.AddCookie(&http.Cookie{Name: cookieName, Value: c.cookie})
	maps.Copy(r.Header, c.header)
	w := httptest.NewRecorder()
	c.server.ServeHTTP(w, r)
	return w
}

func (c client) expect(line, body string, code int, texts ...string) string {
	c.Helper()
	w := c.do(line, body)
	if w.Code != code || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(w.Body.String(), s) }) {
		c.Errorf("%s %.200s: want %d with %q, got %d: %.1200s", line, body, code, texts, w.Code,
			regexp.MustCompile(`(<[^>]*>|\s)+`).ReplaceAllString(w.Body.String(), " "))
	}
	return w.Body.String()
}

func between(text, from, to string) string {
	_, text, _ = strings.Cut(text, from)
	text, _, _ = strings.Cut(text, to)
	return text
}

// withPlanDigest computes the plan for a request, and returns the request with the
// plan's digest added.
func (c client) withPlanDigest(q string) string {
	return q + "&digest=" + between(c.do("POST /plan", q).Body.String(), `digest="`, `"`)
}

// apply applies a plan, waits for its job to end as expected, and returns the job's ID.
func (c client) apply(q, end string) string {
	c.Helper()
	id := between(c.expect("POST /apply", c.withPlanDigest(q), http.StatusOK), `job="`, `"`)
	advanceClock(10 * time.Second)
	c.expect("GET /job?id="+id, "", http.StatusOK, end)
	return id
}

func (c client) configuration() string {
	return string(document.Format(document.Child(c.Root(), "configuration")))
}

// configure simulates a change by another administrator.
func (c client) configure(text string) { c.Set(consoletest.Configure(c, c.Root(), text)) }

// allPages returns the URLs of every GET route and every form.
func allPages() []string {
	list := []string{"/service?id=db&node=node3&at=node2/0", "/history?at=node2/1", "/edit?form=object&kind=location"}
	const query = "?id=import&q=i&user=reader&e=dies:node1&do=stop&agent=ocf:x:y&recipe=nginx&open=shop&form="
	for _, rt := range routes() {
		if path, ok := strings.CutPrefix(rt.pattern, "GET "); ok && rt.need == authCookie &&
			!slices.Contains([]string{"/", "/job", "/events", "/report.tar.gz"}, path) {
			list = append(list, strings.TrimSuffix(path, "{$}")+query+"resource")
		}
	}
	for _, name := range []string{"new", "recipe", "options", "text", "xml"} {
		list = append(list, "/edit"+query+name)
	}
	return list
}
