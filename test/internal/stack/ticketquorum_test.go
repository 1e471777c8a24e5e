// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks the guarantees when a ticket is revoked or quorum is lost at a bad moment,
// such as during a failure of the DC or while an agent is running.
func TestGuaranteesHoldWhenTicketAndQuorumAreLost(t *testing.T) {
	const resources = `resource name=db kind=promotable notify=true promote=3s demote=3s ticket=%s
resource name=app after=db beside=yes start=3s stop=3s
resource name=a group=g stop=2s
resource name=b group=g stop=2s ticket=%[1]s
`
	for name, steps := range map[string]string{
		"revocation during promotion": "ticket\nticket revoke=1 on=promote after=1s\nkill node=dc daemon=crmd after=500ms\n",
		"split during demotion":       "ticket\nticket revoke=1\npartition node=dc for=30s after=1s\nticket after=5s\n",
		"split during promotion":      "ticket\npartition node=it for=4s on=promote after=1s\nticket revoke=1 after=2s\n",
		"revocation without quorum":   "ticket\npower-off node=spare:app for=90s\npower-off node=spare:app for=90s\nticket revoke=1 after=8s\n",
		"quorum returns during stop":  "ticket\npower-off node=spare:app for=200s\npartition node=dc for=4s\nticket revoke=1 after=5s\n",
	} {
		for _, quorum := range []string{"stop", "freeze", "demote", "fence"} {
			for _, loss := range []string{"stop", "fence"} {
				for _, fencing := range []string{"device", "watchdog"} {
					text := "cluster nodes=3 fencing=" + fencing + " no-quorum-policy=" + quorum + "\n" + fmt.Sprintf(resources, loss) + steps
					if _, failure := (variant{text: text}).play(t, 1); failure != nil {
						t.Errorf("%s, %s, %s, %s: %v", name, quorum, loss, fencing, failure)
					}
				}
			}
		}
	}
}

// This test checks the guarantees when a ticket is revoked and then granted again. In between,
// a fault or a command affects the resource that needs the ticket, or that resource's node.
func TestGuaranteesHoldWhenTicketIsRevokedAndGrantedAgain(t *testing.T) {
	for name, steps := range map[string]string{
		"shutdown":        "ticket revoke=1\nshutdown node=node1 for=100s after=2s\nticket after=30s\n",
		"power loss":      "ticket revoke=1\npower-off node=node1 for=100s after=1s\nticket after=500ms\n",
		"refresh":         "ticket revoke=1\nrefresh resource=r after=1s\nticket on=probe\n",
		"crash":           "ticket revoke=1\ncrash-service resource=r after=1s\nkill node=dc daemon=crmd after=12s\nticket after=20s\n",
		"partition":       "ticket revoke=1\npartition node=node1 for=60s after=1s\nticket after=2s\n",
		"move":            "ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\nkill node=dc daemon=crmd after=1s\nticket after=20s\n",
		"move and source": "ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\npower-off node=node1 for=60s after=3s\nticket after=20s\n",
		"failed stop": "fail-action resource=r action=stop how=error times=1\n" +
			"ban resource=r node=node1 for=60s\nticket revoke=1 after=1s\nticket after=20s\n",
	} {
		for _, kind := range []string{"primitive", "vm migrate_to=2s migrate_from=2s", "promotable demote=2s promote=2s"} {
			for _, loss := range []string{"freeze", "demote", "fence"} {
				text := "cluster nodes=3\nresource name=r prefer=node1 stop=2s start=2s kind=" + kind + " ticket=" + loss +
					"\nresource name=app after=r\nticket\n" + steps
				if _, failure := (variant{text: text}).play(t, 1); failure != nil {
					t.Errorf("%s, %s, %s: %v", name, kind, loss, failure)
				}
			}
		}
	}
}

// This test checks that a node is fenced if a ticket is revoked while the node's clone instance is slowly changing its
// role. The ticket constraint applies to the promoted role and has loss-policy=fence. The fencing must not wait for the
// role change, because another site may now promote the resource.
func TestRevokedTicketFencesNodeDuringRoleChange(t *testing.T) {
	const (
		failedDemotion = "fail-action resource=db action=demote how=error times=1\n"
		disable        = "disable resource=db for=300s\n"
	)
	for name, c := range map[string]struct{ options, steps string }{
		"promotion":       {"promote=100s", "ticket revoke=1 on=promote after=5s\n"},
		"demotion":        {"demote=100s", disable + "ticket revoke=1 on=demote after=5s\n"},
		"failed demotion": {"stop=100s", failedDemotion + disable + "ticket revoke=1 on=demote after=5s\n"},
		"failed stop": {
			"on-fail=block on-fail-of=stop", failedDemotion + "fail-action resource=db action=stop how=error times=1\n" + disable +
				"ticket revoke=1 on=demote after=5s\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{
				text: "cluster nodes=3\nresource name=db kind=promotable max=1 ticket=fence " + c.options + "\nticket\n" + c.steps,
				edit: func(root *etree.Element) {
					document.Set(document.ByID(root, "rsc_ticket", "ticket-db"), "rsc-role", "Promoted")
					// Remove on-fail from the monitors. Otherwise the demotion would inherit
					// on-fail=block, and the cluster would not try to stop the instance after
					// the failed demotion.
					document.Unset(document.ByID(root, "op", "db-promoted"), "on-fail")
					document.Unset(document.ByID(root, "op", "db-monitor"), "on-fail")
				},
			}.play(t, 1)
			if failure != nil {
				t.Error(failure)
			}
			_, after, _ := strings.Cut(trace, "STEP ticket revoke")
			before, _, fenced := strings.Cut(after, "the fence agent starts")
			if !fenced || regexp.MustCompile(`result of db (promote|demote|stop)`).MatchString(before) {
				t.Errorf("the node is fenced late or never (fenced: %t)", fenced)
			}
		})
	}
}
