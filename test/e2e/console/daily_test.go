// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const allUp = "All 4 services are up"

// ensureLoggedOut logs out if necessary, and leaves the tab on the login page of node 2.
func (b *tab) ensureLoggedOut() {
	b.do(chromedp.Navigate("https://node2:7630/"))
	if name := awaitJS[string](b, `probe.text(document.querySelector(".menu:last-child summary"))`); name != "" {
		b.press("header", name)
		b.press("header", "Log out")
	}
	b.awaitText("main", "passwd hacluster")
}

func logIn(b *tab) {
	b.ensureLoggedOut()
	b.auditPage("login")
	// Add a faulty element to the page, to verify that the page audits can fail.
	awaitJS[string](b, `document.body.appendChild(document.createElement("input")).style = "position: absolute; left: 200vw"`)
	if awaitJS[string](b, "probe.layout()") == "" || b.axe != "" && awaitJS[string](b, "probe.accessibility()") == "" {
		b.t.Error("the audits did not detect an unlabeled input outside the screen")
	}
	b.login("hacluster")
	b.awaitText("header", allUp, "from node2")
	b.awaitText("#row-db", "node1 promoted node2 running")
	b.press("#row-shop", "2*")
	b.awaitText("#row-shop-web", "node3 running")
}

func processDies(b *tab) {
	b.visit(2, "/")
	b.sh(1, "kill -9 $(cat /run/report.pid)")
	b.t.Log("shown after", b.awaitText("#failures", "monitor of report on node1", "queue main has died"), "with a monitor each second")
	b.awaitText("#failures", "fail count 1 .migration-threshold is 3.")
	b.press("#failures", "report")
	b.awaitText("main", "report is up", "report starts after import", "Placement since", "!looking for")
	b.auditPage("service")
	b.press("#failures", "Clean up")
	b.awaitText("#plan", "cannot be undone")
	b.apply("Clean up report on node1")
	b.awaitText("#content", "!has died")
}

func (b *tab) stopImport() {
	b.sh(2, "runuser -u anna -- /usr/sbin/crm_resource -r import --meta -p target-role -v Stopped; crm_resource --wait")
	b.t.Log("shown after", b.awaitText("#verdict", "2 services are up and 2 are stopped"))
	b.awaitText("#problem-report", "target-role of import is Stopped, set by anna", "report would run on node1")
}

func (b *tab) startImport() {
	b.press("#problem-report", "Start import")
	b.awaitText("#plan", "report starts on node1")
	b.apply("Start import")
	b.press("", "Dismiss")
	b.awaitText("#verdict", allUp)
}

func whoStoppedIt(b *tab) {
	b.visit(2, "/")
	b.stopImport()
	b.auditPage("status")
	b.startImport()
}

func whyNotThere(b *tab) {
	b.sh(2, "crm_standby -N node3 -v on; crm_resource -r shop --ban -N node3; crm_resource --wait")
	b.visit(2, "/")
	b.press("#row-shop", "node3 banned")
	b.awaitText("#why", "is in standby", "banned by constraint", "would run on node3")
	b.press("#why", "Take node3 out of standby*")
	b.apply("Take node3 out of standby*")
	b.expectOutput("crm_resource -r shop-web --locate", "node3")
}

func standby(b *tab) {
	b.visit(2, "/nodes")
	b.press("#node-1", "Standby")
	b.awaitText("#plan", "demoted and stops on node1", `about \d+ s of downtime for db`, "report stops on node1, starts on", "Not affected: import and shop")
	to := awaitJS[string](b, `probe.text(probe.top()).match(/is promoted on (node\d)/)[1]`)
	b.auditPage("plan")
	b.apply("Put node1 in standby")
	b.expectOutput("crm_resource -r report --locate", to)
	b.expectOutput("crm_resource -r db --locate", to+" Promoted")
	b.press("", "Undo")
	b.apply("Undo: Put node1 in standby")
	b.expectOutput("crm_resource -r db --locate", "node1 Promoted")
	b.press("", "Dismiss")
}

func move(b *tab) {
	b.visit(2, "/service?id=shop")
	b.press("", "Move to…")
	b.choose("Node", "node2")
	b.awaitText("#plan", "shop stops on node3, starts on node2")
	b.apply("Move shop to node2")
	b.press("", "Dismiss")
	b.expectOutput("crm_resource -r shop-web --locate", "node2")
	if now := b.sh(2, "cibadmin --query --scope configuration"); now != b.baseline {
		b.t.Errorf("the move left changes in the configuration:\n%s", now)
	}
}

func edit(b *tab) {
	b.visit(2, "/service?id=import")
	b.press("", "Edit")
	b.fill("", "interval", "soon")
	b.awaitText("#editor", "This must be a duration")
	b.auditPage("edit")
	b.fill("", "interval", "30s")
	b.press("", "Show the plan")
	b.awaitText("#plan", "Nothing would stop or move", "interval=30s")
	b.press("", "Cancel")
	b.fill("", "queue", "bills")
	b.press("", "Show the plan")
	b.awaitText("#plan", "import restarts on node2", "report restarts", "!hush")
	b.apply("Change import")
	b.awaitText("#plan", `Rolls back in [45]:\d\d`)
	b.press("", "Keep")
	b.awaitText("main", "import is up", "!Rolls back in")
	b.expectOutput("cibadmin --query --scope resources", `(?s)bills.*hush-0815.*interval="30s"`)
}

func twoAdministrators(b *tab) {
	b.visit(2, "/service?id=import")
	b.press("", "Stop")
	b.awaitText("#plan", "report stops")
	old := awaitJS[string](b, `probe.top().firstChild.dataset.digest`)
	b.sh(1, "crm_resource -r import --move -N node3; crm_resource --wait")
	b.awaitText("#plan", "This is the new plan", "import stops on node3")
	// The console must reject a plan (a previewed change) if another administrator's change has made the plan outdated.
	// Submit the outdated plan in a direct HTTP request. This imitates a user who clicks the button at the very moment
	// of the other change.
	if got := b.post("/apply", "do=stop&id=import&digest="+old); got != http.StatusConflict {
		b.t.Errorf("applying the outdated plan: got status %d, want 409", got)
	}
	b.expectOutput("crm_resource -r import --locate", "node3")
	b.apply("Stop import")
}

// post sends a request directly, without using the page's controls, and returns the HTTP
// status. The request carries the login session's action key, which is the secret that
// authorizes changes.
func (b *tab) post(path, body string) int {
	return awaitJS[int](b, `import("/assets/page.js").then(m => m.request(%s, new URLSearchParams(%s))).then(r => r.status)`, path, body)
}

func whatIf(b *tab) {
	const version = "cibadmin --query --no-children"
	b.visit(2, "/whatif")
	before := b.sh(2, version)
	b.choose("What if", "node1 fails")
	b.press("", "Simulate")
	b.awaitText("#content", "node1 is fenced", "is promoted on")
	b.choose("And also", "node2 fails")
	b.press("", "Simulate")
	b.awaitText("#content", "Result: No quorum", "shop stops on node3")
	b.auditPage("whatif")
	b.expectOutput(version, regexp.QuoteMeta(before))
}

func wizard(b *tab) {
	b.visit(2, "/add")
	b.fill("", "Any agent*", "ocf:heartbeat:IPaddr2"+kb.Enter)
	b.fill("", "ip", "198.51.100.300")
	b.awaitText("#editor", "must be an IP address")
	b.auditPage("new")
	for i := range 3 {
		b.sh(i+1, "systemctl stop nginx; cp /srv/source/index.html /srv/www/")
	}
	b.visit(2, "/add")
	b.press("", "nginx*")
	b.fill("", "name", "site")
	b.fill("", "virtual-ip: ip", "198.51.100.100")
	b.fill("", "configfile", "/etc/labweb.conf")
	b.press("", "Show the plan")
	b.awaitText("#plan", "starts on node", "primitive site-ip")
	b.apply("Add the nginx*")
	b.expectOutput("curl -s --noproxy '*' http://198.51.100.100/", "^node")
}

func phoneAndKeyboard(b *tab) {
	b.keyboard = true
	b.resize(phone)
	hear := func(texts ...string) {
		b.t.Helper()
		spoken := b.accessibilityTree()
		for _, text := range texts {
			if !strings.Contains(spoken, text) {
				b.t.Errorf("the accessibility tree does not contain %s:\n%s", text, spoken)
			}
		}
	}
	b.ensureLoggedOut()
	b.login("hacluster")
	b.awaitText("#verdict", allUp)
	hear(`"status"`, allUp, `"link" "node1 promoted"`)
	b.stopImport()
	hear(`"heading" "report is waiting for import"`, `"button" "Start import"`)
	b.startImport()
	b.awaitText("#notices", "!Start import")
	b.do(chromedp.KeyEvent("gn"))
	b.press("#node-1", "Standby")
	b.awaitText("#plan", "Effects")
	hear(`"dialog"`, "is promoted on", `"button" "Put node1 in standby"`)
	b.do(chromedp.KeyEvent(kb.Escape))
	b.awaitText(":focus", "^Standby$")
	b.press("#node-1", "Standby")
	b.apply("Put node1 in standby")
	b.press("", "Dismiss")
}

func otherActions(b *tab) {
	b.visit(2, "/service?id=shop")
	b.press("", "Restart")
	b.apply("Restart shop")
	b.auditPage("done")
	b.expectOutput("cibadmin --query --scope configuration", regexp.QuoteMeta(b.baseline))

	b.visit(2, "/tickets")
	b.press("", "Make a service*")
	b.fill("", "Name", "shop-site")
	b.fill("", "Ticket", "berlin")
	b.choose("Service", "shop")
	b.choose("Without the ticket", "stop")
	b.press("", "Show the plan")
	b.awaitText("#plan", "Down: shop")
	b.apply("Add a ticket constraint")
	for _, verb := range []string{"Grant", "Revoke"} {
		b.visit(2, "/tickets")
		b.press("", verb)
		b.awaitText("#plan", "shop st(art|op)s")
		b.fill("", "Type berlin*", "berlin")
		b.apply(verb + " ticket berlin")
	}
	b.visit(1, "/")
	b.press("#trial", "Undo now")
	b.apply("Undo the change")
	b.awaitText("#verdict", allUp)

	b.sh(2, "crm_attribute -n maintenance-mode -v true; crm_resource --wait")
	b.visit(2, "/history")
	b.awaitText(".chapter", "maintenance-mode=true")
	b.press("", "Undo this")
	awaitJS[bool](b, `localStorage.removeItem("key"), true`)
	b.press("dialog", "Undo: change*")
	b.fill("", "Password for*", password)
	b.auditPage("unlock")
	b.apply("Continue")
	b.awaitText("#notices", "!Maintenance")

	b.visit(2, "/service?id=shop")
	b.press("", "Delete")
	b.fill("", "Type shop*", "shop")
	b.apply("Delete shop")
	b.press("", "Close")
	b.awaitText("header", "All 3 services")
	b.awaitText("main", "Recent changes")
	b.do(chromedp.KeyEvent("?"))
	b.choose("Shortcut keys", "on")
	b.auditPage("keys")
}
