// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/pengine/explain"
)

// expectText checks the visible text of a page against patterns. A pattern that begins with ! must not match. The
// result is the page's HTML.
func (c client) expectText(path string, patterns ...string) string {
	c.Helper()
	for range 2 { // a browser fetches the page again whenever its background work has made progress
		c.do("GET "+path, "")
		advanceClock(2 * time.Second)
	}
	page := c.expect("GET "+path, "", http.StatusOK)
	text := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, ""))
	text = strings.Join(strings.Fields(text), " ")
	for _, p := range patterns {
		if plain, not := strings.CutPrefix(p, "!"); regexp.MustCompile(plain).MatchString(text) == not {
			c.Errorf("%s does not satisfy %q: %s", path, p, text)
		}
	}
	return page
}

// mainButtons returns the labels of the recommended buttons on a page.
func mainButtons(page string) string {
	var labels []string
	for _, m := range regexp.MustCompile(`class="recommended".*?<button[^>]*>([^<]*)`).FindAllStringSubmatch(page, -1) {
		labels = append(labels, m[1])
	}
	return strings.Join(labels, "; ")
}

// failStarts restarts the clone db, and lets its start fail on every node.
func (c client) failStarts() {
	c.configure("clone db postgres meta promotable=true target-role=Stopped")
	synctest.Wait()
	c.Failures = []string{"postgres_start_0@node1=1", "postgres_start_0@node2=1", "postgres_start_0@node3=1"}
	c.apply("do=start&id=db", "Failed")
}

func TestFailedDependencyHasOneCauseAndOneRepair(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		c.failStarts()
		page := c.expectText("/", `node1, node2 and node3: postgres failed to start: "User-injected`, "report waits for db",
			"start of postgres on node1, node2 and node3", "!Remove constraint", "!actions are blocked", "!already cleaned up", `!postgres:\d`)
		if got, want := mainButtons(page), "Clean up postgres on all nodes; Clean up postgres on all nodes"; got != want {
			t.Errorf("the main buttons are %q, want %q", got, want)
		}

		failed, cleaned := document.Clone(c.Root()), document.Clone(c.Root())
		explain.Edit{Kind: explain.CleanUp, Resource: "postgres"}.Apply(cleaned)
		c.Set(cleaned)
		c.Set(failed)
		page = c.expectText("/", "postgres was already cleaned up at .* and failed again. Its agent says User-injected", "Clean up postgres")
		if got := mainButtons(page); got != "" {
			t.Errorf("the page recommends %q, although that has just failed", got)
		}
	})
}

func TestRemovingAConstraintIsNeverTheMainButton(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure("location nowhere shop rule -inf: defined #uname")
		c = c.as("hacluster")
		for _, path := range []string{"/", "/service?id=shop", "/service?id=shop&node=node1"} {
			if got := mainButtons(c.expectText(path, "shop is down", "Remove constraint nowhere")); got != "" {
				t.Errorf("%s recommends %q", path, got)
			}
		}
	})
}

func TestServiceStoppedOnPurposeIsNotDown(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure(`location night shop rule -inf: date lt "2000-01-01 23:30:00Z"
primitive import ocf:x:y meta target-role=Stopped`)
		c = c.as("hacluster")
		page := c.expectText("/", "1 service is up and 3 are stopped", "stopped by schedule until", "report is waiting for import", `!\bdown\b`)
		if got := mainButtons(page); got != "Start import" || !strings.Contains(page, `datetime="2000-01-01T23:30:00Z"`) {
			t.Errorf("the main button is %q, or the time of the start is missing", got)
		}
		c.expectText("/service?id=shop", "a date rule keeps shop-ip stopped until", "!Remove constraint")
	})
}

func TestLostNodeWithoutFencingMayRunServices(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure("property stonith-enabled=false")
		root := document.Clone(c.Root())
		state := document.ChildWith(document.Section(root, "status"), "node_state", "uname", "node3")
		document.Set(state, "in_ccm", "false")
		document.Set(state, "crmd", "offline")
		c.Set(consoletest.Configure(c, root, ""))
		c = c.as("hacluster")
		c.expectText("/", "node3 may be running the same services", "Both sides may be running", "node3 may be running .*node3 may be running")

		root = document.Clone(c.Root())
		document.Set(document.ChildWith(document.Section(root, "status"), "node_state", "uname", "node3"), "expected", "down")
		c.Set(root)
		c.expectText("/", "node3 is offline", "!may be running") // the node has shut down cleanly
	})
}

func TestDamagedInputAffectsOnlyItsOwnEntry(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure("property batch-limit=7")
		c.configure("property batch-limit=8")
		c.Truncated.Store("1", true)
		c = c.as("hacluster")
		page := c.expectText("/history?at=node2/0", "Past:", "skips 1 damaged input: node2/1", "!cannot be")
		if later := between(page, `id="later"`, ">"); !strings.Contains(later, "node2%2F2") {
			t.Errorf("Later does not skip the damaged input: %s", later)
		}
		c.expectText("/history?at=node2/1", "This saved input cannot be shown", "Earlier Later")
	})
}

func TestOverdueRollbackSaysWhatItWaitsFor(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		c.apply("do=prefer&id=db&node=node2&timer=2m", "Rolls back in")
		root := document.Clone(c.Root())
		for _, name := range []string{"node1", "node3"} {
			document.Set(document.ChildWith(document.Section(root, "status"), "node_state", "uname", name), "in_ccm", "false")
		}
		c.Set(root)
		c.expectText("/", "Rolls back in .*, but must also wait for quorum")
		advanceClock(2 * time.Minute)
		c.expectText("/", "The rollback is due, and is waiting for quorum", "!Rolls back in")
	})
}

func TestFinishedBannersGoAway(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		const prefer = "do=prefer&id=db&node=node2"
		c.apply(prefer+"&timer=2m", "Rolls back in")
		other := c.as("writer")
		other.apply("do=takeback", "Done.")
		c.expectText("/", "Rolled back because")
		other.apply(prefer, "Done.")
		c.expectText("/", "!Prefer node2") // the rolled-back job must not come back as done
		other.expectText("/", `Prefer node2 for db Done\.`)
		advanceClock(successShown)
		other.expectText("/", "!Prefer node2")
	})
}

func TestFencingStandsOutInAPlan(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		c.expect("POST /plan", "do=fence&node=node1", http.StatusOK, `class="move fenced bad"`, "autofocus>Cancel")
		if page := c.expect("POST /plan", "do=standby&node=node1", http.StatusOK); strings.Contains(page, "autofocus") || strings.Contains(page, "move fenced") {
			t.Error("a standby looks like fencing")
		}
	})
}

func TestTermsLinkToTheirExplanations(t *testing.T) {
	for text, want := range map[string]string{
		"the DC <b>":                         "dc",
		"db-server:0 has -INFINITY":          "instance infinity",
		"added primitive a, rsc_order b":     "primitive order",
		"a: target-role=Stopped":             "target-role",
		"no-quorum-policy at 12:30, ADCs":    "",
		"node1:7630 (migration-threshold=3)": "migration-threshold",
	} {
		linked := string(linkTerms(text))
		var got []string
		for _, m := range regexp.MustCompile(`/help#([\w-]+)`).FindAllStringSubmatch(linked, -1) {
			got = append(got, m[1])
		}
		if bare := regexp.MustCompile(`</?a[^>]*>`).ReplaceAllString(linked, ""); strings.Join(got, " ") != want || bare != html.EscapeString(text) {
			t.Errorf("%q became %s, want links to %q", text, linked, want)
		}
	}
	withExampleCluster(t, func(c client) {
		c = c.as("reader")
		c.expect("GET /", "", http.StatusOK, `href="/help#dc"`, `href="/help#untested"`, `href="/help"`)
		c.expect("GET /help", "", http.StatusOK, `id="dc"`, "page=console.md")
		c.expect("GET /help?page=console.md", "", http.StatusOK, "The &lt;web&gt; console")
		c.expect("GET /help?page=../console.md", "", http.StatusNotFound)
	})
}

func TestBannerShowsTheFindingsOfQuorateCheck(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure("property maintenance-mode=true\nlocation cli-ban-shop-on-node1 shop -inf: node1")
		c = c.as("hacluster")
		c.expectText("/", "!full")
		now := time.Now()
		reports := []machine.Report{
			{Node: "node2", Clock: now, Disks: []machine.Disk{{Path: "/var/lib/pacemaker", Size: 1 << 30}}},
			{Node: "node1", Clock: now},
			{Node: "node3", Clock: now.Add(5 * time.Minute), Asked: now, Answered: now},
		}
		c.Reports.Store(&reports)
		advanceClock(time.Minute)
		want := []string{"problems need attention", "100% full", "5m0s ahead", "End maintenance"}
		for _, f := range health.Check(health.Observation{Now: now, CIB: c.Root(), Machines: reports}) {
			want = append(want, regexp.QuoteMeta(f.Text))
		}
		c.expectText("/nodes", want...)
	})
}
