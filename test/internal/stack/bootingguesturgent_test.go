// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// In these tests, web waits to move to a guest that takes 45 s to boot. The boot begins 60 s after the step "disable".
const webAwaitsGuest = guestOnNode1 + "resource name=web prefer=far\n"

// followsWithin returns a check that fails unless the event follows the marker within the given number of seconds.
func followsWithin(marker, event string, limit float64) func(string) string {
	pattern := regexp.MustCompile(`(?ms)^ *([0-9.]+) [^\n]*` + marker + `.*?^ *([0-9.]+) [^\n]*` + event)
	return func(trace string) string {
		m := pattern.FindStringSubmatch(trace)
		if m == nil {
			return fmt.Sprintf("%q never followed %q", event, marker)
		}
		from, err := strconv.ParseFloat(m[1], 64)
		must(err)
		to, err := strconv.ParseFloat(m[2], 64)
		must(err)
		if to-from > limit {
			return fmt.Sprintf("%q came %.0f s after %q", event, to-from, marker)
		}
		return ""
	}
}

// checkEndsWithin is like followsWithin, but it also passes if app was already stopped when the guest began to boot.
func checkEndsWithin(marker, event string, limit float64) func(string) string {
	return func(trace string) string {
		before, _, _ := strings.Cut(trace, marker)
		if strings.LastIndex(before, "agent: stop of app") > strings.LastIndex(before, "agent: start of app") {
			return ""
		}
		return followsWithin(marker, event, limit)(trace)
	}
}

// orderAfterWeb returns an edit that orders a resource after web, and bans it from the guest.
func orderAfterWeb(id string) func(*etree.Element) {
	return func(root *etree.Element) {
		withLocations([3]string{id, "far", "-INFINITY"})(root)
		document.Add(root.FindElement("//constraints"), "rsc_order", "id", "web-then-"+id, "first", "web", "then", id)
	}
}

// The promoted role of app needs a ticket, which is revoked while the guest boots. Another site may promote its own
// instance now, so the demotion must not wait for the guest. In the control, the guest is already connected.
func TestDemotionAfterTicketLossDoesNotWaitForBootingGuest(t *testing.T) {
	const text = webAwaitsGuest + `resource name=app kind=promotable max=2 ticket=demote
ticket
disable resource=box for=60s
ticket revoke=1 after=`
	edit := func(root *etree.Element) {
		orderAfterWeb("app-clone")(root)
		document.Set(root.FindElement("//rsc_ticket"), "rsc-role", "Promoted")
	}
	keepsGuarantees(t, variant{text: text + "150s", edit: edit}, variant{text: text + "65s", edit: edit},
		checkEndsWithin("STEP ticket revoke", "agent: demote of app", 5))
}

// The resource app needs both web and db, and db crashes while the guest boots. The next monitor finds the failure
// within 10 s, and app should stop then. In the control, the guest is already connected.
func TestDependentOfCrashedResourceDoesNotWaitForBootingGuest(t *testing.T) {
	const text = webAwaitsGuest + `resource name=db prefer=far after=web
resource name=app prefer=node2 after=db
disable resource=box for=60s
crash-service resource=db after=`
	keepsGuarantees(t, variant{text: text + "150s"}, variant{text: text + "62s"},
		checkEndsWithin("STEP crash-service", "agent: stop of app", 15))
}

// A probe finds a second copy of app, which was started by hand. That copy must be stopped at once, even while the
// guest boots. In the control, the guest is already connected.
func TestSecondCopyIsStoppedWhileGuestBoots(t *testing.T) {
	for name, after := range map[string]string{"control": "150s", "scenario": "63s"} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(webAwaitsGuest + `resource name=app prefer=node2 after=web
disable resource=box for=60s
refresh resource=app node=node3 after=` + after)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			w.begin()
			for events, started := 0, false; w.failure == nil && !w.finished; events++ {
				if w.advance(); events > maxEvents {
					t.Fatal("the cluster spins")
				}
				if !started && w.script.next > 0 && w.script.steps[w.script.next-1].Verb == "refresh" {
					started = true
					w.machine("node3").services["app"] = &service{
						name: "app", spec: w.cfg.resource("app"), started: true, forgotten: true, startedAt: w.now,
					}
				}
			}
			if complaint := followsWithin("STEP refresh", "node3 agent: stop of app", 5)(trace.String()); complaint != "" {
				t.Error(complaint)
			}
		})
	}
}
