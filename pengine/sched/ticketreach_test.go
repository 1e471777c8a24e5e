// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
)

func cutOffNode(root *etree.Element, node, how string) {
	state := stateOfNode(root, node)
	if how == "pending" {
		document.Set(state, "join", "pending")
		document.Set(state, "crmd", "online")
		return
	}
	document.Set(state, "in_ccm", "false")
	if how == "no quorum" {
		document.Set(root, "have-quorum", "0")
	}
}

// This test checks that a resource stops when its ticket is revoked, even though its dependent
// is unreachable. The dependent runs either on an unreachable cluster node, or on a remote
// node, guest node or bundle replica that can be reached only through that cluster node.
func TestTicketRevocationStopsAResourceEvenIfItsDependentIsUnreachable(t *testing.T) {
	for name, dependent := range map[string]string{
		"control": "primitive b\nlocation lb b n3 INFINITY\n",
		"remote":  "primitive far ocf:pacemaker:remote op.monitor=10s\nlocation lf far n3 100\nprimitive b\nlocation lb b far INFINITY\n",
		"guest":   "primitive vm meta.remote-node=far\nlocation lf vm n3 100\nprimitive b\nlocation lb b far INFINITY\n",
		"bundle":  "bundle b podman.image=i podman.replicas=1 network.control-port=9999\n  primitive bp\nlocation lb b n3 100\n",
		"clone":   "clone b meta.notify=true\n  primitive bp\n",
	} {
		for _, how := range []string{"no quorum/freeze", "no quorum/stop", "no quorum/demote", "pending/stop"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				how, policy, _ := strings.Cut(how, "/")
				root := settledStack(t, "option no-quorum-policy="+policy+"\nnode n3\nprimitive c\nlocation l c n2 INFINITY\n"+dependent+
					"granted T true\norder o c b\nticket t c T")
				cutOffNode(root, "n3", how)
				document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
				res := afterResults(t, root).Result
				if steps := runnableSteps(res.Graph); !slices.Contains(steps, "stop c on n2") {
					t.Errorf("c is not stopped: %q of %q, warnings %q", steps, stackSteps(res.Graph), res.Warnings)
				}
			})
		}
	}
}

// This test checks that revoking a ticket does not cause a second copy of another
// resource. Resource "c" loses its ticket, and stops without waiting for resource "b", which
// is active on an unreachable node. Skipping that wait must not allow "b" to be started or
// promoted on another node.
func TestTicketRevocationNeverStartsASecondCopyOfAnotherResource(t *testing.T) {
	const promotable = "clone b meta.promotable=true OPT\n  primitive drbd op.monitor=10s op.monitor=11s,role=Promoted\n"
	for name, b := range map[string]string{
		"primitive":  "primitive b\nlocation lb b n3 100\n",
		"group":      "group b\n  primitive b1\n  primitive b2\nlocation lb b n3 100\n",
		"clone":      "clone b meta.clone-max=1 OPT\n  primitive bp\nlocation lb b n3 100\n",
		"promotable": promotable,
	} {
		for _, opt := range []string{"", "meta.notify=true", "meta.notify=true meta.interleave=true"} {
			for cname, c := range map[string]string{
				"primitive":  "primitive c\nlocation l c n2 100\nticket t c T\n",
				"promotable": strings.Replace(promotableDB, "true", "true "+opt, 1) + "ticket t c T rsc-role=Promoted\n",
			} {
				for i, order := range []string{
					"c b", "c b kind=Optional", "c b kind=Serialize", "c b then-action=promote", "c b then-action=promote kind=Optional",
					"c b first-action=promote then-action=promote kind=Optional",
					"b c first-action=stop then-action=stop symmetrical=false", "b c first-action=demote then-action=stop symmetrical=false",
					"b c first-action=start then-action=stop symmetrical=false", "b c first-action=promote then-action=stop symmetrical=false",
					"b c first-action=start then-action=stop kind=Optional", "b c first-action=promote then-action=stop kind=Optional",
					"b c first-action=promote then-action=demote kind=Optional", "b c", "b c kind=Serialize",
				} {
					for j, how := range []string{"no quorum/freeze", "no quorum/ignore", "pending/stop"} {
						if !tier.IsFull() && (i+len(opt))%3 != j {
							continue
						}
						reach, policy, _ := strings.Cut(how, "/")
						root := settledStack(t, "option no-quorum-policy="+policy+"\nnode n3 transient.master-drbd=99\n"+c+
							strings.Replace(b, "OPT", opt, 1)+"granted T true\norder o "+order)
						cutOffNode(root, "n3", reach)
						document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
						g := afterResults(t, root).Result.Graph
						steps := runnableSteps(g)
						if !fencesNode(g, "n3") && slices.ContainsFunc(steps, func(s string) bool {
							return strings.HasPrefix(s, "start b") || strings.HasPrefix(s, "promote drbd")
						}) {
							t.Errorf("%s %s, %s, %s, %s: %q", name, opt, cname, order, how, steps)
						}
					}
				}
			}
		}
	}
}

// This test stops an unpromoted clone whose promoted role needs a ticket. The site has never held that ticket. The
// ticket is not the cause of the stop, so the stop must wait for the dependent on the unreachable node.
func TestStopUnrelatedToATicketWaitsForAnUnreachableDependent(t *testing.T) {
	for name, ticket := range map[string]string{
		"control":       "granted T true\n",
		"never granted": "",
	} {
		for _, how := range []string{"pending", "no quorum"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				root := settledStack(t, "option no-quorum-policy=freeze\nnode n3\n"+promotableDB+"location not3 c n3 -INFINITY\n"+
					"primitive b\nlocation lb b n3 100\norder o c b\n"+ticket+"ticket t c T rsc-role=Promoted loss-policy=demote")
				cutOffNode(root, "n3", how)
				setTargetRole(root, "c", "Stopped")
				steps := runnableSteps(afterResults(t, root).Result.Graph)
				if slices.Contains(steps, "stop db on n1") && slices.Contains(steps, "stop db on n2") {
					t.Errorf("all instances stop under b on n3: %q", steps)
				}
			})
		}
	}
}
