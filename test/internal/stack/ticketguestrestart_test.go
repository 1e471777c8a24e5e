// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// traceAfterGuestFencing runs a scenario to its end, and returns the trace from the ticket's revocation onward.
func traceAfterGuestFencing(t *testing.T, text string) string {
	t.Helper()
	trace, failure := variant{text: "cluster nodes=3\n" + text}.play(t, 1)
	if failure != nil {
		t.Error(failure)
	}
	_, later, _ := strings.Cut(trace, "STEP ticket revoke")
	return later
}

// requireEarlierLine checks that the trace has both texts, and that the first one comes first.
func requireEarlierLine(t *testing.T, trace, first, then string) {
	t.Helper()
	switch a, b := strings.Index(trace, first), strings.Index(trace, then); {
	case a < 0:
		t.Errorf("the trace lacks %q", first)
	case b < 0:
		t.Errorf("the trace lacks %q", then)
	case b < a:
		t.Errorf("%q comes before %q", then, first)
	}
}

// This test checks that the container of a guest starts again only after its dependents have stopped, if the guest was
// fenced after the loss of a ticket. Otherwise a later plan sees that everything runs, and forgets their restart.
func TestFencedGuestStartsOnlyAfterDependentsHaveStopped(t *testing.T) {
	const text = `resource name=box guest=inner prefer=node3
resource name=db prefer=inner ticket=fence
resource name=app after=box prefer=node2
resource name=web after=app prefer=node2 stop=40s
ticket
ticket revoke=1
`
	requireEarlierLine(t, traceAfterGuestFencing(t, text), "result of app stop", "start of box begins")
}

// This test checks that the fencing of a guest does not let the prerequisites of its container stop early. The resource
// app depends on fs through box, as the last member of a group depends on the first.
func TestPrerequisiteOfFencedGuestStopsAfterIndirectDependents(t *testing.T) {
	const text = `resource name=box guest=inner after=fs beside=fs
resource name=app after=box beside=box stop=40s
ticket
`
	for name, c := range map[string]struct{ fs, db, steps string }{
		"fs needs the ticket too": {"ticket=stop", "", "ticket revoke=1"},
		"the host is in standby":  {"", "stop=20s", "standby node=node3 for=200s\nticket revoke=1 after=5s"},
	} {
		t.Run(name, func(t *testing.T) {
			trace := traceAfterGuestFencing(t, "resource name=fs prefer=node3 "+c.fs+
				"\nresource name=db prefer=inner ticket=fence "+c.db+"\n"+text+c.steps+"\n")
			requireEarlierLine(t, trace, "result of app stop", "stop of fs begins")
		})
	}
}
