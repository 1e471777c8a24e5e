// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// requireSoonAfterRevocation checks that a line of the trace matches the pattern within the given number of seconds
// after the ticket's revocation.
func requireSoonAfterRevocation(t *testing.T, trace, pattern string, limit float64) {
	t.Helper()
	wanted, revokedAt := regexp.MustCompile(pattern), -1.0
	for line := range strings.Lines(trace) {
		clock, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		at, err := strconv.ParseFloat(clock, 64)
		switch {
		case err != nil:
		case strings.Contains(line, "STEP ticket revoke"):
			revokedAt = at
		case revokedAt >= 0 && wanted.MatchString(line):
			if at-revokedAt > limit {
				t.Errorf("only %.0f s after the revocation: %s", at-revokedAt, strings.TrimSpace(line))
			}
			return
		}
	}
	t.Errorf("nothing matches %q after the revocation", pattern)
}

// This test revokes a ticket in a partition without quorum. The ticket's resource runs on a connected remote node,
// which the partition may not fence. The resource must end anyway, because another site is about to start it.
func TestRevokedTicketEndsResourceOnRemoteNodeWithoutQuorum(t *testing.T) {
	// The standby steps move the connection to node3, which is the only node to survive.
	const steps = `ticket
standby node=node1 for=20s
standby node=node2 for=10s after=1s
power-off node=node1 for=400s
power-off node=node2 for=400s after=30s
ticket revoke=1 via=node3 after=20s
write via=node3 after=200s
`
	// With no-quorum-policy=stop, the slow stop of app keeps db running until the revocation arrives.
	for quorumPolicy, dependent := range map[string]string{"freeze": "", "stop": "resource name=app after=db prefer=node3 stop=30s\n"} {
		for name, lossPolicy := range map[string]string{"control": "stop", "loss-policy=fence": "fence"} {
			t.Run("no-quorum-policy="+quorumPolicy+"/"+name, func(t *testing.T) {
				trace, _ := variant{text: "cluster nodes=3 no-quorum-policy=" + quorumPolicy +
					"\nremote\nresource name=db prefer=far ticket=" + lossPolicy + "\n" + dependent + steps}.play(t, 1)
				requireSoonAfterRevocation(t, trace, `result of db stop|the fence agent starts: reboot far`, 60)
			})
		}
	}
}

// This test checks that loss-policy=fence ends a guest node without waiting for slow actions, whether they run in the
// guest or on a dependent elsewhere. Another site is about to start the resource.
func TestRevokedTicketFencesGuestWithoutWaiting(t *testing.T) {
	const db = "resource name=db prefer=inner ticket=fence"
	for name, rest := range map[string]string{
		"control":              db + "\nticket\nticket revoke=1",
		"start":                db + " start=100s\nticket\nticket revoke=1 on=start after=5s",
		"promotion":            db + " kind=promotable max=1 promote=100s\nticket\nticket revoke=1 on=promote after=5s",
		"stop":                 db + " stop=100s\nticket\ndisable resource=db for=300s\nticket revoke=1 on=stop after=5s",
		"start of a dependent": db + "\nresource name=app after=db prefer=node2 start=100s\nticket\nticket revoke=1 after=20s",
		"stop of a dependent":  db + "\nresource name=app after=db prefer=node2 stop=100s\nticket\nticket revoke=1",
	} {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{text: "cluster nodes=3\nresource name=box guest=inner prefer=node3\n" + rest + "\n"}.play(t, 1)
			requireSoonAfterRevocation(t, trace, `result of box stop`, 15)
			if failure != nil {
				t.Error(failure)
			}
		})
	}
}
