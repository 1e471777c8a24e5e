// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// In these tests, the container needs both fs and the promoted role of db. The guest stays blocked because fs is
// disabled, so web runs on node3. An instance of db is promoted on node1 throughout. The controls lack the order after db.
const guestAfterFSBesideDB = guestAfterFS + `resource name=db kind=promotable start=20s
resource name=web prefer=far
move resource=db to=node1
disable resource=fs
write after=90s
`

func orderBoxAfterPromotion(root *etree.Element) {
	document.Add(root.FindElement("//constraints"), "rsc_order",
		"id", "db-then-box", "first", "db-clone", "first-action", "promote", "then", "box", "then-action", "start")
}

// expectWebToKeepRunning checks that web is not stopped by the steps that follow guestAfterFSBesideDB.
func expectWebToKeepRunning(t *testing.T, text string) {
	t.Helper()
	for name, edit := range map[string]func(*etree.Element){"control": nil, "scenario": orderBoxAfterPromotion} {
		t.Run(name, func(t *testing.T) {
			w, trace := variant{text: text, edit: edit}.playFor(t, 10*time.Minute)
			_, later, _ := strings.Cut(trace, "STEP write after")
			if isRunning := w.hostOf("web") != nil; !isRunning || strings.Contains(later, "agent: stop of web") {
				t.Errorf("web was stopped (it runs after ten minutes: %t):\n%s", isRunning, stepsAndActions(later))
			}
		})
	}
}

// The start of an unpromoted instance on node2 cannot unblock the guest, so it must not stop web.
func TestStartOfReplicaDoesNotStopResourceForBlockedGuest(t *testing.T) {
	expectWebToKeepRunning(t, guestAfterFSBesideDB+"standby node=node2 for=40s")
}

// The unpromoted instance on node2 keeps failing to start, and is retried. That must not keep web stopped.
func TestFailingReplicaDoesNotKeepResourceWaitingForBlockedGuest(t *testing.T) {
	expectWebToKeepRunning(t, strings.Replace(guestAfterFSBesideDB, "nodes=3", "nodes=3 start-failure-is-fatal=false", 1)+
		"fail-action resource=db action=start times=5000\nstandby node=node2 for=20s")
}
