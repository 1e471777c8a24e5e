// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/console/login"
)

var errAccountLocked = &login.RevokedError{Reason: "the account is locked"}

func TestRevokedUserIsRefusedOnEachActionRoute(t *testing.T) {
	for _, rt := range routes() {
		if rt.need != authCookieAndKey && rt.pattern != "POST /unlock" {
			continue
		}
		withExampleCluster(t, func(c client) {
			first, second, other := c.as("writer"), c.as("writer"), c.as("hacluster")
			request, before := first.withPlanDigest("do=stop&id=import&password=right"), c.Root()
			c.Accounts.Store("writer", errAccountLocked)
			first.expect(rt.pattern, request, http.StatusUnauthorized, "the account is locked")
			c.Accounts.Delete("writer") // unlocking the account must not revive its sessions
			second.expect("GET /", "", http.StatusUnauthorized, "the account is locked", `id="login"`)
			other.expect("GET /", "", http.StatusOK)
			second.expect("POST /logout", "", http.StatusUnauthorized, `id="login"`)
			if synctest.Wait(); c.Root() != before || c.Open.Load() != 1 || c.log.count(`refused.*locked.*user=writer from=192.0.2.1`) != 1 {
				t.Errorf("%s: the cluster changed, the user's helper is still running, or the refusal was not logged", rt.pattern)
			}
			c.as("writer").expect("POST /active", "", http.StatusOK)
		})
	}
}

func TestIdleSessionAndItsEventStreamEndWithinAMinute(t *testing.T) {
	for _, reason := range []error{errAccountLocked, errors.New("no helper")} {
		withExampleCluster(t, func(c client) {
			c = c.as("reader")
			c.Accounts.Store("reader", reason)
			advanceClock(checkPeriod - time.Second)
			began := time.Now()
			if c.do("GET /events", ""); time.Since(began) != time.Second || checkPeriod > time.Minute {
				t.Errorf("the event stream ended after %v, not at the next check", time.Since(began))
			}
			c.expect("GET /", "", http.StatusUnauthorized, reason.Error())
		})
	}
}

func TestActionIsRefusedIfAccountCannotBeChecked(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("writer")
		before := c.Root()
		c.Accounts.Store("writer", errors.New("no helper"))
		c.expect("POST /apply", c.withPlanDigest("do=stop&id=import"), http.StatusServiceUnavailable, "could not be checked")
		if synctest.Wait(); c.Root() != before {
			t.Error("the action was applied")
		}
	})
}

func TestJobOfRevokedUserOnlyRevertsTemporaryChanges(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("writer")
		before := c.configuration()
		c.BeforeWrite = func() { c.Accounts.Store("writer", errAccountLocked) }
		c.expect("POST /apply", c.withPlanDigest("do=drill&node=node1&confirm=node1"), http.StatusOK)
		advanceClock(10 * time.Second)
		if c.Calls.Load() != 0 || c.log.count("action finished.*the account is locked") != 1 {
			t.Errorf("the job went on to fence the node:\n%s", c.log.text)
		}
		c.expect("GET /", "", http.StatusUnauthorized)

		c.Accounts.Delete("writer")
		c.configure("node 1: node1")
		c = c.as("writer")
		c.BeforeWrite = func() { c.Accounts.Store("writer", errAccountLocked) }
		c.expect("POST /apply", c.withPlanDigest("do=move&id=shop&node=node2"), http.StatusOK)
		if advanceClock(time.Minute); strings.Count(c.configuration(), "<rsc_location") != strings.Count(before, "<rsc_location") {
			t.Errorf("the move left its constraint behind:\n%s", c.configuration())
		}
	})
}

func TestRefusedRequestsAreLoggedWithTheirOrigin(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("writer")
		foreign, keyless, forged := c, c, c
		foreign.header = http.Header{"Origin": {"https://other.example"}, "Sec-Fetch-Site": {"cross-site"}}
		keyless.key, keyless.from, forged.cookie = "", "192.0.2.7:1", "forged"
		foreign.expect("POST /apply", "", http.StatusForbidden)
		keyless.expect("POST /apply", "", http.StatusLocked)
		forged.expect("GET /", "", http.StatusUnauthorized)
		c.do("POST /logout", "")
		keyless.expect("GET /nodes", "", http.StatusUnauthorized)
		for _, want := range []string{
			`another origin" user=writer from=192.0.2.1 origin=https://other.example request="POST /apply"`,
			`action key" user=writer from=192.0.2.7`, `cookie is unknown.* from=192.0.2.1`, `has ended" user=writer from=192.0.2.7`,
		} {
			if c.log.count(want) != 1 {
				t.Errorf("the log does not match %s:\n%s", want, c.log.text)
			}
		}
	})
}

func TestLogOfRefusedRequestsIsBounded(t *testing.T) {
	withExampleCluster(t, func(c client) {
		for i := range 200 {
			c.from = fmt.Sprintf("192.0.2.%d:1", max(i, 100))
			c.do("POST /apply", "")
		}
		advanceClock(refusalWindow)
		if c.log.count("request refused") != maxRefusals || c.log.count(`from=192.0.2.100 `) != 1 || c.log.count("omitted=170") != 1 {
			t.Errorf("got:\n%s", c.log.text)
		}
		if c.do("POST /apply", ""); c.log.count("request refused") != maxRefusals+1 {
			t.Error("the limit was not reset after a minute")
		}
	})
}
