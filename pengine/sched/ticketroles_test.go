// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

func fencesNode(g *graph.Graph, node string) bool {
	return slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
		return s.Actions[0].Operation == "stonith" && s.Actions[0].OnNode == node
	})
}

// This test checks that loss-policy=fence also fences the node of an instance that might still
// be in the promoted role, for example because its demotion has failed.
func TestTicketRevocationFencesNodeOfPossiblyPromotedInstance(t *testing.T) {
	const (
		direct = "ticket t c T rsc-role=Promoted loss-policy=fence"
		set    = `xml constraints <rsc_ticket id="t" ticket="T" loss-policy="fence"><resource_set id="s" role="Promoted"><resource_ref id="c"/></resource_set></rsc_ticket>`
		tag    = `xml configuration <tags><tag id="x"><obj_ref id="c"/></tag></tags>` + "\nticket t x T rsc-role=Promoted loss-policy=fence"
	)
	for form, constraint := range map[string]string{"direct": direct, "set": set, "tag": tag} {
		for name, results := range map[string][]string{
			"control":          nil,
			"failed monitor":   {"db_monitor_11000@n1=1"},
			"failed promoted":  {"db_monitor_11000@n1=9"},
			"failed promotion": {"db_promote_0@n1=1"},
			"failed demotion":  {"db_demote_0@n1=1"},
			"demotion rc 8":    {"db_demote_0@n1=8"},
		} {
			t.Run(form+"/"+name, func(t *testing.T) {
				root := settledStack(t, promotableDB+"granted T true\n"+constraint)
				document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
				g := afterResults(t, root, results...).Result.Graph
				if !fencesNode(g, "n1") || fencesNode(g, "n2") {
					t.Errorf("n1 alone must be fenced; the steps are %q", stackSteps(g))
				}
			})
		}
	}
}

// This test checks that a partition without quorum stops a resource whose ticket has been
// revoked. The stop must not wait for a dependent that may be running on a lost node, whether
// that dependent is a primitive, a group or a clone.
func TestRevokedTicketStopsResourceInInquoratePartition(t *testing.T) {
	for name, dependent := range map[string]string{
		"control":   "clone b\n  primitive bp\n",
		"primitive": "primitive b\nlocation lb b n3 100\n",
		"group":     "group b\n  primitive b1\n  primitive b2\nlocation lb b n3 100\n",
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, "option no-quorum-policy=freeze\nnode n3\nprimitive c\nlocation l c n2 100\n"+dependent+
				"granted T true\norder o c b\nticket t c T")
			loseNodeAndQuorum(root, "n3")
			document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
			res := afterResults(t, root).Result
			if steps := runnableSteps(res.Graph); !slices.Contains(steps, "stop c on n2") {
				t.Errorf("c is not stopped: %q, warnings %q", steps, res.Warnings)
			}
		})
	}
}

// This test checks that loss-policy=fence stops the container of a promoted replica without waiting for the bundle's
// dependents, just as it fences a cluster node without waiting for them.
func TestTicketRevocationFencesReplicaBeforeDependentsHaveStopped(t *testing.T) {
	root := settledStack(t, `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive db op.monitor=10s op.monitor=11s,role=Promoted meta.container-attribute-target=host
primitive ip
order started b ip
order promoted b ip first-action=promote then-action=start
granted T true
ticket t b T rsc-role=Promoted loss-policy=fence`)
	document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
	g := afterResults(t, root).Result.Graph
	if steps := stackSteps(g); slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, "demote") }) {
		t.Errorf("the replica is demoted although it is being fenced: %q", steps)
	}
	g.Synapses = slices.DeleteFunc(g.Synapses, func(s *graph.Synapse) bool { return s.Actions[0].OperationKey == "ip_stop_0" })
	stopsContainer := func(step string) bool { return strings.HasPrefix(step, "stop b-podman-") }
	if steps := runnableSteps(g); !slices.ContainsFunc(steps, stopsContainer) {
		t.Errorf("only these steps can run while ip is stopping: %q; the plan is %q", steps, stackSteps(g))
	}
	if steps := runnableSteps(g); slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, "start") }) {
		t.Errorf("the replica starts again while ip is stopping: %q", steps)
	}
}

// This test checks that the log names the ticket if loss-policy=freeze stops the dependents of a frozen resource.
// Pacemaker 2.1.5 stops those dependents too.
func TestFrozenResourceDrawsWarning(t *testing.T) {
	root := settledStack(t, promotableDB+`primitive ip
colocation x ip c INFINITY with-rsc-role=Promoted
granted T true
ticket t c T rsc-role=Promoted loss-policy=freeze`)
	document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
	res := afterResults(t, root).Result
	if steps := stackSteps(res.Graph); !slices.Equal(steps, []string{"stop ip on n1"}) {
		t.Errorf("the steps are %q, want only the stop of ip", steps)
	}
	const want = "resource db is frozen because ticket T is not granted; the resources that depend on it are stopped"
	if !slices.Contains(res.Warnings, want) {
		t.Errorf("the warnings are %q, want %q", res.Warnings, want)
	}
}
