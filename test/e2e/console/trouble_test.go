// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/quorate/quorate/test/e2e/lab"
)

func powerCut(b *tab) {
	// The test needs a saved scheduler input in which the resource "shop" is already running. A saved input shows the
	// cluster as it was before the resulting transition. Restart another resource, so that the scheduler runs once more
	// and saves such an input.
	b.sh(2, "crm_resource --restart -r report")
	b.visit(2, "/")
	// Block the fence agent until the test has read the page, so that the result does not
	// depend on the machine's speed.
	survivors := func(line string) { b.sh(1, line); b.sh(2, line) }
	survivors(`touch /run/hold; sed -i '/^off | reboot)/a while [ -e /run/hold ]; do sleep 0.1; done' /usr/sbin/fence_lab`)
	defer survivors("rm -f /run/hold")
	b.t.Log(b.sh(2, "crmadmin -D"))
	b.Node(3).Kill()
	b.awaitText("#notices", "node3 is being fenced", "shop is waiting for fencing")
	survivors("rm /run/hold")
	b.awaitText("#verdict", allUp+", but node3 is offline")
	b.press("nav", "Fencing")
	b.awaitText("#proof-3", `worked \d+ s ago`)
	b.auditPage("fencing")
	// Wait until node3 has rejoined, because the history page needs the saved scheduler inputs
	// from before the power loss. If node3 was the DC at that time, only node3 has those
	// inputs.
	b.awaitNodes()
	b.press("nav", "History")
	b.awaitText("#content", `node3 is lost.*node3 is fenced.*shop-web goes down with node3, starts on.*node3 was fenced \(reboot\) with power`, "!No response", "!reading")
	b.focus("", "Moment")
	for lost := false; ; {
		before := awaitJS[string](b, `probe.text(document.querySelector("#then .heading span")) || "nothing"`)
		b.do(chromedp.KeyEvent(kb.ArrowLeft))
		b.awaitText("#then .heading span", "pe-", "!^"+before+"$")
		row := awaitJS[string](b, `probe.text(document.querySelector("#row-shop"))`)
		if strings.Contains(row, "node3 running") {
			break
		}
		if !lost && strings.Contains(row, "node3 unknown") {
			lost = true
			b.awaitText("#then", "!looking for")
			b.auditPage("history")
		}
	}
	input := string(b.download("Download"))
	if out := b.pipe(2, input, "cat >/tmp/input.xml; crm_simulate -x /tmp/input.xml -R"); !regexp.MustCompile(`shop-web.*Started node3`).MatchString(out) ||
		strings.Contains(input, "hush") {
		b.t.Errorf("crm_simulate printed\n%s\nfor the input\n%s", out, input)
	}
	b.press("#row-shop", "node3 running")
	b.awaitText("main", "This page shows the state at", "runs on node3", "shop-home")
}

func partition(b *tab) {
	b.visit(1, "/")
	b.Fence().Refuse(true)
	for _, other := range b.Nodes()[1:] {
		b.must(errors.Join(b.Node(1).Block(b.t.Context(), other), other.Block(b.t.Context(), b.Node(1))))
		defer other.Unblock(b.t.Context())
	}
	defer b.Node(1).Kill()
	b.awaitText("body", "No quorum: 1 of 3 votes",
		"node1 can reach only node1. The cluster's state might look different when viewed from node2 and node3",
		"!looking for", "!Confirm that")
	for _, path := range []string{"/", "/nodes"} {
		b.visit(1, path)
		b.awaitText("[data-plan]:enabled", "^$")
	}
	b.visit(2, "/")
	b.awaitText("#notices", "node2 can reach only node2 and node3", `Fencing node1 failed \d+ time`, "db and report are waiting for fencing", "Try again")
	b.auditPage("refused")
	b.Node(1).Kill()
	b.press("", "Confirm that node1 is off")
	b.awaitText("#plan", "can destroy their data", "is promoted on", "cannot be undone")
	b.fill("", "Type node1*", "node1")
	b.apply("Confirm that node1 is off")
	b.awaitText("#verdict", allUp)
}

func timer(b *tab) {
	b.visit(3, "/service?id=db")
	b.press("", "Preferred node…")
	b.choose("Node", "node2")
	b.choose("Automatic rollback", "after 2 min unless you keep it")
	const span = 2 * time.Minute
	b.awaitText("#plan", "is promoted on node2")
	b.press("", "Prefer node2 for db")
	b.awaitText("#plan", "Rolls back in")
	b.Node(3).Kill()
	b.expectOutput("crm configure show db-home", "node2")
	b.visit(2, "/")
	lab.Until(b.t, span+waitTimeout, "the old configuration", func() error {
		if now := b.sh(2, "cibadmin --query --scope configuration"); now != b.baseline {
			return errors.New(now)
		}
		return nil
	})
	b.awaitText("main", "node1 promoted", "rolled back because it was not confirmed", "!Rolls back in")
}

func drill(b *tab) {
	b.visit(2, "/fencing")
	b.press("", "Check now")
	b.awaitText("#device-power", "reachable from node1.*reachable from node2.*reachable from node3")
	b.press("#proof-1", "Drill")
	b.fill("", "Type node1*", "node1")
	b.press("", "Run a fencing drill on node1")
	b.awaitText("#proof-1", `worked \d+ s ago`)
	b.awaitText("#plan", "waiting for .*node1")
	b.awaitNodes()
	b.awaitText("#plan", `Done\.`)
	b.expectOutput("crm_resource -r db --locate", "node1 Promoted")
}

// dependencyFails lets import fail on every node, and then repeats a cleanup that cannot help.
func dependencyFails(b *tab) {
	const agent = "/usr/lib/ocf/resource.d/lab/worker"
	everywhere := func(line string) {
		for n := range 3 {
			b.sh(n+1, line)
		}
	}
	everywhere(`sed -i '1a [ "$1$OCF_RESOURCE_INSTANCE" = startimport ] && { echo "ocf-exit-reason:no such queue" >&2; exit 1; }' ` + agent)
	defer everywhere("sed -i 2d " + agent)
	b.visit(2, "/")
	b.sh(2, "crm resource stop import; crm_resource --wait; crm resource start import; crm_resource --wait")
	b.awaitText("#problem-report", `node1, node2 and node3: import failed to start: "no such queue"`, "report waits for import",
		"Clean up import on all nodes", "!Remove constraint")
	b.auditPage("dependency")
	b.expectOutput("crm resource why report", `Why:\n  \* node1, node2 and node3: import failed to start: "no such queue"`)
	b.press("#problem-report", "Clean up import on all nodes")
	b.awaitText("#plan", "assumes that the fault has been fixed")
	b.press("", "Clean up import")
	b.awaitText("#plan", "Failed")
	b.press("", "Close")
	b.awaitText("#problem-report", "import was already cleaned up", "no such queue", "node1, node2 and node3")
	b.auditPage("tried")
	b.visit(2, "/nodes")
	b.press("#node-1", "Fence")
	b.awaitText(":focus", "^Cancel$")
	b.auditPage("fence")
}

// bufferedEvents replaces the event stream with one that never delivers, as behind a proxy that buffers responses.
func bufferedEvents(b *tab) {
	_, err := chromedp.Call(b.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `window.EventSource = class { static CLOSED = 2; readyState = 0; addEventListener() {} close() {} }`,
	})
	other := b.newTab()
	other.visit(2, "/")
	b.must(err)
	b.visit(2, "/")
	b.awaitText("header", `polling, as of .* \(\d+ s ago\)`)
	b.stopImport()
	b.awaitText("header", "polling", "!No contact")
}

func daemonsStop(b *tab) {
	b.visit(2, "/")
	defer b.sh(2, "systemctl start quorate.target")
	b.sh(2, "systemctl stop quorate-crmd")
	b.awaitText("body", "The data is out of date", `The controller on node2 is not running. Since \d\d:`,
		"systemctl status quorate-crmd", "Other consoles: node1, node3")
	b.sh(2, "systemctl stop quorate-cibd")
	b.awaitText("main", "The CIB daemon on node2 is not running", "node1 promoted")
	b.sh(2, "systemctl start quorate-cibd quorate-crmd")
	b.awaitText("body", allUp, "!is not running", "!node2 is offline")
}

func consoleDies(b *tab) {
	b.visit(2, "/nodes")
	b.awaitText("header", "live,")
	b.sh(2, "systemctl kill -s KILL quorate-console; systemctl stop quorate-console")
	if took := b.awaitText("body.cut", "No contact with node2", "Other consoles: node1, node3"); took > 10*time.Second {
		b.t.Errorf("the page took %v to show the lost connection", took)
	}
	b.sh(2, "systemctl start quorate-console")
	b.login("hacluster")
	b.awaitText("h1", "Nodes")
}

func manyServices(b *tab) {
	var text strings.Builder
	for i := range 496 {
		fmt.Fprintf(&text, "primitive job%d ocf:lab:worker\n", i)
	}
	b.load(text.String())
	b.logInTenUsers()
	var tabs []*tab
	for range 10 {
		tabs = append(tabs, b.newTab())
		tabs[len(tabs)-1].visit(2, "/")
	}
	tabs[9].awaitText("#verdict", "All 500 services")
	b.sh(2, "crm_resource -r import --meta -p target-role -v Stopped; crm_resource --wait")
	began := time.Now()
	for _, other := range tabs {
		other.awaitText("header", "498 services are up and 2 are stopped", "live,")
	}
	b.t.Logf("ten tabs showed the change after %v; memory use is %d MB", time.Since(began), b.memoryMB())
	tabs[9].awaitText("main", "Start import", "460 more services")
	tabs[9].auditPage("many")
}

// memoryMB returns the total memory use, in MB, of the consoled and console-login processes on node 2. If several
// processes share the pages of an executable, those pages are counted only once.
func (b *tab) memoryMB() (mb int) {
	fmt.Sscan(b.sh(2, `for p in $(pidof consoled console-login); do cat /proc/$p/status; done | awk '/^RssAnon/ {n += $2} /^Name/ {name = $2} /^Rss(File|Shmem)/ && !seen[name $1]++ {n += $2} END {print int(n / 1000)}'`), &mb)
	return mb
}
