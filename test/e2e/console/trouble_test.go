// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package console

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/quorate/quorate/test/e2e/lab"
)

func powerCut(b *tab) {
	// An input is the state before a decision. This one has shop running.
	b.sh(2, "crm_resource --restart -r report")
	b.visit(2, "/")
	// The fence agent waits until the page has been read, however busy this machine is.
	survivors := func(line string) { b.sh(1, line); b.sh(2, line) }
	survivors(`touch /run/hold; sed -i '/^off | reboot)/a while [ -e /run/hold ]; do sleep 0.1; done' /usr/sbin/fence_lab`)
	defer survivors("rm -f /run/hold")
	b.t.Log(b.sh(2, "crmadmin -D"))
	b.Node(3).Kill()
	b.see("#notices", "node3 is being fenced", "shop waits for it")
	survivors("rm /run/hold")
	b.see("#verdict", allUp+", but node3 is offline")
	b.press("nav", "Fencing")
	b.see("#proof-3", `proven \d+ s ago`)
	b.audit("fencing")
	b.awaitNodes() // it may have been the DC, and have the earlier inputs
	b.press("nav", "History")
	b.see("#content", `node3 is lost.*node3 is fenced.*shop-web is lost with node3, starts on.*node3 was fenced \(reboot\) with power`, "!No answer", "!reading")
	b.focus("", "Moment")
	for lost := false; ; {
		before := get[string](b, `probe.text(document.querySelector("#then .heading span")) || "nothing"`)
		b.do(chromedp.KeyEvent(kb.ArrowLeft))
		b.see("#then .heading span", "pe-", "!^"+before+"$")
		row := get[string](b, `probe.text(document.querySelector("#row-shop"))`)
		if strings.Contains(row, "node3 running") {
			break
		}
		if !lost && strings.Contains(row, "node3 unknown") {
			lost = true
			b.see("#then", "!looking for")
			b.audit("history")
		}
	}
	input := string(b.fetch("Download"))
	if out := b.pipe(2, input, "cat >/tmp/input.xml; crm_simulate -x /tmp/input.xml -R"); !regexp.MustCompile(`shop-web.*Started node3`).MatchString(out) || strings.Contains(input, "hush") {
		b.t.Errorf("crm_simulate says\n%s\nof\n%s", out, input)
	}
	b.press("#row-shop", "node3 running")
	b.see("main", "This is how it was", "runs on node3", "shop-home")
}

func partition(b *tab) {
	b.visit(1, "/")
	b.Fence().Refuse(true)
	for _, other := range b.Nodes()[1:] {
		b.must(errors.Join(b.Node(1).Block(b.t.Context(), other), other.Block(b.t.Context(), b.Node(1))))
		defer other.Unblock(b.t.Context())
	}
	defer b.Node(1).Kill()
	b.see("body", "No quorum: 1 of 3 votes", "node1 sees node1 only. node2 and node3 may see another picture", "!looking for", "!I have seen")
	for _, path := range []string{"/", "/nodes"} {
		b.visit(1, path)
		b.see("[data-plan]:enabled", "^$")
	}
	b.visit(2, "/")
	b.see("#notices", "node2 sees node2 and node3 only", `Fencing node1 failed \d+ time`, "db and report wait for it", "Try again")
	b.audit("refused")
	b.Node(1).Kill()
	b.press("", "I have seen that node1 is off")
	b.see("#plan", "can destroy their data", "is promoted on", "cannot be undone")
	b.fill("", "Type node1*", "node1")
	b.apply("Confirm that node1 is off")
	b.see("#verdict", allUp)
}

func timer(b *tab) {
	b.visit(3, "/service?id=db")
	b.press("", "Preferred node…")
	b.choose("Node", "node2")
	b.choose("Undone by itself", "after 2 min unless kept")
	span := 2 * time.Minute
	if !everything {
		span = 8 * time.Second
		get[string](b, `document.activeElement.selectedOptions[0].value = %s`, span.String())
	}
	b.see("#plan", "is promoted on node2")
	b.press("", "Prefer node2 for db")
	b.see("#plan", "Undone in")
	b.Node(3).Kill()
	b.says("crm configure show db-home", "node2")
	b.visit(2, "/")
	lab.Until(b.t, span+patience, "the old configuration", func() error {
		if now := b.sh(2, "cibadmin --query --scope configuration"); now != b.baseline {
			return errors.New(now)
		}
		return nil
	})
	b.see("main", "node1 promoted", "undone, as nobody kept it", "!Undone in")
}

func drill(b *tab) {
	b.visit(2, "/fencing")
	b.press("", "Check now")
	b.see("#device-power", "answers node1.*answers node2.*answers node3")
	b.press("#proof-1", "Drill")
	b.fill("", "Type node1*", "node1")
	b.press("", "Run a fencing drill on node1")
	b.see("#proof-1", `proven \d+ s ago`)
	b.see("#plan", "waiting for .*node1")
	b.awaitNodes()
	b.see("#plan", `Done\.`)
	b.says("crm_resource -r db --locate", "node1 Promoted")
}

func daemonsStop(b *tab) {
	b.visit(2, "/")
	defer b.sh(2, "systemctl start quorate.target")
	b.sh(2, "systemctl stop quorate-crmd")
	b.see("body", "No fresh data", `The controller on node2 does not run. Since \d\d:`, "systemctl status quorate-crmd", "Other consoles: node1, node3")
	b.sh(2, "systemctl stop quorate-cibd")
	b.see("main", "The CIB daemon on node2 does not run", "node1 promoted")
	b.sh(2, "systemctl start quorate-cibd quorate-crmd")
	b.see("body", allUp, "!does not run", "!node2 is offline")
}

func consoleDies(b *tab) {
	b.visit(2, "/nodes")
	b.see("header", "live,")
	b.sh(2, "systemctl kill -s KILL quorate-console; systemctl stop quorate-console")
	if took := b.see("body.cut", "No contact with node2", "Other consoles: node1, node3"); took > 10*time.Second {
		b.t.Errorf("greyed out after %v", took)
	}
	b.sh(2, "systemctl start quorate-console")
	b.login("hacluster")
	b.see("h1", "Nodes")
}

func manyServices(b *tab) {
	var text strings.Builder
	for i := range 496 {
		fmt.Fprintf(&text, "primitive job%d ocf:lab:worker\n", i)
	}
	b.load(text.String())
	b.tenUsers()
	var tabs []*tab
	for range 10 {
		tabs = append(tabs, b.newTab())
		tabs[len(tabs)-1].visit(2, "/")
	}
	tabs[9].see("#verdict", "All 500 services")
	b.sh(2, "crm_resource -r import --meta -p target-role -v Stopped; crm_resource --wait")
	began := time.Now()
	for _, other := range tabs {
		other.see("header", "1 of 500 services is down: report", "live,")
	}
	b.t.Logf("ten tabs show it after %v; %d MB", time.Since(began), b.memory())
	tabs[9].see("main", "Start import", "460 more services")
	tabs[9].audit("many")
}

// memory returns what the console of node 2 and its helpers use, in MB. A program's text counts once.
func (b *tab) memory() (mb int) {
	fmt.Sscan(b.sh(2, `for p in $(pidof consoled console-login); do cat /proc/$p/status; done | awk '/^RssAnon/ {n += $2} /^Name/ {name = $2} /^Rss(File|Shmem)/ && !seen[name $1]++ {n += $2} END {print int(n / 1000)}'`), &mb)
	return mb
}
