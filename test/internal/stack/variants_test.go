// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A variant is a scenario together with extra CIB settings, such as meta-attributes, that the
// scenario language cannot express.
type variant struct {
	text string
	meta [][3]string               // the ID of the attribute set, the name and the value
	edit func(root *etree.Element) // changes the initial CIB, unless it is nil
}

// play runs the scenario with the given seed for its random delays. It returns the trace and the
// failure, if any.
func (v variant) play(t *testing.T, timing int) (string, *Failure) {
	t.Helper()
	s, err := Parse(strings.Replace(v.text, "cluster", fmt.Sprint("cluster timing=", timing), 1))
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	for _, m := range v.meta {
		set := document.ByID(w.nodes[0].disk.stored, "meta_attributes", m[0])
		document.Add(set, "nvpair", "id", m[0]+"-"+m[1], "name", m[1], "value", m[2])
	}
	if v.edit != nil {
		v.edit(w.nodes[0].disk.stored)
	}
	w.begin()
	for events := 0; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
	}
	return trace.String(), w.failure
}

func (v variant) without(part string) variant {
	v.text = strings.Replace(v.text, part, "", 1)
	return v
}

// keepsGuarantees runs two scenarios, and checks that neither violates a guarantee. The scenario "faulty" is designed
// to provoke a bug, and "control" is a similar scenario that lacks the trigger for the bug. Each scenario runs with
// several seeds for its random delays, because the timing decides whether a failing agent does its work before it
// fails. If check is not nil, it examines the trace of each run.
func keepsGuarantees(t *testing.T, control, faulty variant, check func(trace string) string) {
	t.Helper()
	for i, v := range []variant{control, faulty} {
		t.Run([]string{"control", "scenario"}[i], func(t *testing.T) {
			for _, timing := range []int{0, 7} {
				trace, failure := v.play(t, timing)
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				} else if check != nil && check(trace) != "" {
					t.Errorf("timing %d: %s", timing, check(trace))
				}
			}
		})
	}
}

func TestCloneInstanceIsStoppedOnTargetAfterMigrationFails(t *testing.T) {
	const steps = `
move resource=vm to=node1
fail-action resource=vm action=migrate_to how=timeout
move resource=vm to=node2
move resource=vm to=node3 on=migrate_to after=5s`
	keepsGuarantees(t,
		variant{text: "cluster nodes=3\nresource name=vm kind=vm" + steps},
		variant{
			text: "cluster nodes=3\nresource name=vm kind=clone max=1" + steps,
			meta: [][3]string{{"vm-meta", "allow-migrate", "true"}},
		}, nil)
}

func TestReschedulingRespectsCloneMin(t *testing.T) {
	const text = `cluster nodes=3
resource name=db kind=clone start=10s
resource name=app after=db
disable resource=db for=5s
write on=start after=3s`
	keepsGuarantees(t, variant{text: text}, variant{text: text, meta: [][3]string{{"db-clone-meta", "clone-min", "2"}}}, nil)
}

// This test checks that an old failure of a remote connection does not cause a second fencing of the remote node.
// The connection fails on node1 and is recovered on another cluster node. That other node then loses power, so the
// connection returns to node1, where it takes a few seconds to start. The remote node must not be fenced during
// that start.
func TestPastConnectionFailureCausesNoSecondFencing(t *testing.T) {
	v := variant{text: `cluster nodes=3 boot-time=5s
remote
resource name=web prefer=far
partition node=far for=21s
standby node=node1 for=20s on=fence
power-off node=host:far healed=1 for=60s
hang node=far for=4s after=500ms
write after=2s`}
	keepsGuarantees(t, v.without("\nwrite after=2s"), v, func(trace string) string {
		if _, later, _ := strings.Cut(trace, "STEP power-off"); strings.Contains(later, "the fence agent starts: reboot far") {
			return "far was fenced again while its connection was starting"
		}
		return ""
	})
}

func TestPastFailureCausesNoRestartAfterDemotion(t *testing.T) {
	v := variant{text: `cluster nodes=3
resource name=db kind=promotable
move resource=db to=node1
crash-service resource=db sick=1
write after=40s
move resource=db to=node2`}
	keepsGuarantees(t, v.without("crash-service resource=db sick=1\n"), v, func(trace string) string {
		if _, later, _ := strings.Cut(trace, "STEP move resource=db to=node2"); strings.Contains(later, "agent: stop of db begins") {
			return "a healthy instance was stopped after its demotion"
		}
		return ""
	})
}
