// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/cert"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/console/peers"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/testkit/tier"
)

func TestEachRouteRejectsRequestsWithoutCredentials(t *testing.T) {
	open := []string{"GET /assets/{name}", "POST /login"}
	keyless := []string{"POST /logout", "POST /unlock", "POST /check", "POST /plan"}
	withExampleCluster(t, func(nobody client) {
		admin := nobody.as("hacluster")
		cookieOnly, otherPort := admin, admin
		cookieOnly.key, otherPort.header = nobody.as("reader").key, http.Header{"Sec-Fetch-Site": {"same-site"}}
		for _, rt := range routes() {
			line := strings.TrimSuffix(rt.pattern, "{$}")
			post := strings.HasPrefix(line, "POST")
			if post {
				otherPort.expect(line, "user=a&password=right", http.StatusForbidden)
			}
			if slices.Contains(open, line) {
				continue
			}
			nobody.expect(line, "", http.StatusUnauthorized)
			if post && !slices.Contains(keyless, line) {
				cookieOnly.expect(line, "", http.StatusLocked)
			}
		}
	})
}

func TestViewingPagesChangesNothingAndRevealsNoSecrets(t *testing.T) {
	for _, name := range []string{"hacluster", "writer", "reader", "blind", "unlisted"} {
		withExampleCluster(t, func(c client) {
			c.configure("primitive import ocf:x:y params password=" + consoletest.Secret + "2 meta target-role=Stopped")
			c = c.as(name)
			before := c.Root()
			for _, path := range allPages() {
				w := c.do("GET "+path, "")
				limited := name == "blind" || name == "unlisted"
				hidden := cmp.Or(map[string]string{"blind": "import-home", "unlisted": "shop-web"}[name], consoletest.Secret)
				if w.Code >= 500 || w.Code != http.StatusOK && !limited || strings.Contains(w.Body.String(), hidden) {
					t.Errorf("user %s, page %s: got status %d, or the page reveals %s", name, path, w.Code, hidden)
				}
			}
			if c.Root() != before || c.Calls.Load() != 0 {
				t.Errorf("viewing pages as %s changed the cluster", name)
			}
		})
	}
}

func TestEachActionRequiresMatchingPermission(t *testing.T) {
	for _, q := range []string{
		"do=stop&id=shop", "do=stop&id=import", "do=move&id=shop", "do=standby&node=node1", "do=maintenance", "do=cleanup&id=db",
		"do=fence&node=node1&confirm=node1", "do=delete&id=db-home", "do=form&form=options&o:enable-acl=false", "do=whatif&e=stop:db",
	} {
		for _, name := range []string{"hacluster", "writer", "shopkeeper", "reader", "blind", "unlisted"} {
			withExampleCluster(t, func(c client) {
				c = c.as(name)
				before := c.Root()
				w := c.do("POST /apply", c.withPlanDigest(q))
				synctest.Wait()
				may := name == "hacluster" || name == "writer" || name == "shopkeeper" && q == "do=stop&id=shop"
				if did := c.Root() != before || c.Calls.Load() > 0; did != may || (w.Code == http.StatusOK) != may {
					t.Errorf("user %s, request %s: changed the cluster = %t, response %d %.200s", name, q, did, w.Code, w.Body)
				}
			})
		}
	}
}

func TestWriteAccessExpiresSoonerThanSession(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		advanceClock(idleLimit - time.Second)
		c.expect("GET /", "", http.StatusOK) // reading a page does not count as user activity
		advanceClock(2 * time.Second)
		c.expect("POST /active", "", http.StatusLocked)
		c.expect("POST /unlock", "password=wrong", http.StatusForbidden)
		key := c.expect("POST /unlock", "password=right", http.StatusOK)
		c.expect("POST /active", "", http.StatusLocked)
		c.key = key
		c.expect("POST /active", "", http.StatusOK)
		if !tier.IsFull() {
			return // simulating eight hours of polling takes several seconds
		}
		advanceClock(sessionLife - idleLimit)
		if c.expect("GET /", "", http.StatusUnauthorized); c.Open.Load() != 0 {
			t.Error("the login helper is still running after the session expired")
		}
	})
}

func TestEventStreamRunsUntilLogout(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		time.AfterFunc(6*time.Second, func() { c.Set(document.Clone(c.Root())) })
		time.AfterFunc(7*time.Second, func() { c.do("POST /logout", "") })
		events := regexp.MustCompile(`changed|beat`).FindAllString(c.expect("GET /events", "", http.StatusOK), -1)
		if synctest.Wait(); !slices.Equal(events, []string{"changed", "beat", "changed"}) || c.Open.Load() != 0 {
			t.Errorf("got events %v and %d open helpers; want changed, beat, changed and no helpers", events, c.Open.Load())
		}
	})
}

func TestFailedLoginsDoNotLockOutOtherAddresses(t *testing.T) {
	withExampleCluster(t, func(c client) {
		for range maxFailures {
			c.expect("POST /login", "user=writer&password=wrong", http.StatusForbidden)
		}
		const right = "user=writer&password=right"
		c.expect("POST /login", right, http.StatusTooManyRequests)
		other := c
		other.from = "192.0.2.2:1"
		other.expect("POST /login", right, http.StatusOK)
		advanceClock(failureWindow)
		c.expect("POST /login", right, http.StatusOK)
	})
}

func TestSingleUserCannotExhaustSessionLimit(t *testing.T) {
	withExampleCluster(t, func(c client) {
		admin := c.as("hacluster")
		for range 2 * maxSessions {
			c.as("reader")
		}
		if admin.expect("GET /", "", http.StatusOK); len(c.server.sessions) != maxSessions || c.Open.Load() != 2 {
			t.Errorf("got %d sessions and %d helpers; want the maximum number of sessions and 2 helpers", len(c.server.sessions), c.Open.Load())
		}
	})
}

func TestSharedCIBCacheRespectsACLs(t *testing.T) {
	withExampleCluster(t, func(c client) {
		root := func(name string) *etree.Element {
			c.as(name)
			s, _ := c.server.accounts[name].feed.Scene(c.Context())
			return s.Root
		}
		root("hacluster")
		c.configure("property batch-limit=7")
		synctest.Wait()
		if whole := root("hacluster"); whole != root("writer") || whole == root("reader") {
			t.Error("hacluster should share its document with the writer, but not with the reader")
		}
	})
}

func TestLoginRedirectsOnlyWithinThisConsole(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.header = http.Header{keyHeader: {""}}
		for next, want := range map[string]string{"/service?id=db": "/service?id=db", "//example.org": "/", `/\example.org`: "/", "https://example.org": "/"} {
			if got := c.do("POST /login", view.Query("user", "reader", "password", "right", "next", next)).Header().Get("Location"); got != want {
				t.Errorf("login with next=%s redirects to %s", next, got)
			}
		}
		c.header = http.Header{"Sec-Fetch-Site": {"cross-site"}}
		c.expect("GET /", "", http.StatusUnauthorized, `http-equiv="refresh"`)
	})
}

func TestQueryingAnotherConsoleRequiresTokenAndPinnedKey(t *testing.T) {
	c := serve(t, document.Empty(document.DefaultSchema))
	far := httptest.NewUnstartedServer(c.server)
	far.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	far.StartTLS()
	defer far.Close()
	token, _ := peers.Share(filepath.Join(c.server.cfg.Settings, "tokens"))
	file := filepath.Join(t.TempDir(), "clusters")
	os.WriteFile(file, fmt.Appendf(nil, "a %[1]s 00 %[3]s\na %[1]s %[2]s %[3]s\nb %[1]s 00 %[3]s\nc %[1]s %[2]s x\n",
		far.URL, cert.Pin(far.Certificate()), token), 0o600)
	list, err := peers.Fetch(t.Context(), file)
	if len(list) != 3 || list[0].Verdict != "fine" || !strings.Contains(list[1].Verdict, "pinned") || !strings.Contains(list[2].Verdict, "401") {
		t.Errorf("%v: %v", list, err)
	}
}
