// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a promoted instance is demoted after its prerequisite has failed, even if the failure is
// cleaned up early. The promoted instance of cldb depends on the clnet instance on the same node, and a group
// depends on the promoted instance. That clnet instance fails, so the cluster begins to stop the group. An
// administrator cleans up the failure while the group is still stopping.
func TestInstanceIsDemotedDespiteCleanupOfFailedPrerequisite(t *testing.T) {
	parallel(t)
	for _, interleave := range variants(t, []string{"interleave=true", "interleave=false"}) {
		t.Run(interleave, func(t *testing.T) {
			withControl(t, "cleanup", func(t *testing.T, cleanup bool) {
				l := layout{
					resources: cloneXML("nets", plainXML("clnet"), interleave) +
						cloneXML("ms", statefulXML("cldb"), "promotable=true", interleave) + groupXML("g", "fs", "app"),
					constraints: stackedXML("nets", "ms+") + stackedXML("ms+", "g"),
					needs:       chainOf(true, "clnet", "cldb+", "fs", "app"),
				}
				c := newCluster(t, 1, 3, l.config())
				w := watchLayout(c, l)
				c.slow["app stop"] = 10 * time.Second
				n := c.nodeRunning("app")
				w.kill("clnet", n)
				c.awaitAgent(n, "app", "stop", time.Minute)
				c.runFor(5 * time.Second)
				if cleanup {
					c.tracef("EVENT cleanup of clnet")
					c.dc().handleEvent(step.Cleanup{Token: 1 << 41, Req: crmd.CleanupRequest{Resource: "clnet", FailuresOnly: true}})
				}
				w.expectRestartOf("cldb+")
			})
		})
	}
}

// This test checks that a promoted instance is demoted if its prerequisite is lost and cannot start anywhere else.
// The promotion of cldb is ordered after "store", which can run only on node1, and a group depends on the promoted
// role. Node1 loses power, and the scheduler runs again while the group is still stopping.
func TestInstanceIsDemotedIfPrerequisiteCannotRestart(t *testing.T) {
	parallel(t)
	const onlyNode1 = `<rsc_location id="only" rsc="store"><rule id="rule" score="-INFINITY">
<expression id="other" attribute="#uname" operation="ne" value="node1"/></rule></rsc_location>
<rsc_location id="home" rsc="ms" role="Promoted" node="node2" score="1000"/>`
	withControl(t, "unrelated change", func(t *testing.T, change bool) {
		l := layout{
			resources:   plainXML("store") + cloneXML("ms", statefulXML("cldb"), "promotable=true") + groupXML("g", "fs", "app"),
			constraints: onlyNode1 + orderXML("store", "ms+") + stackedXML("ms+", "g"),
			needs:       append(chainOf(false, "store", "cldb+"), chainOf(true, "cldb+", "fs", "app")...),
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		c.slow["app stop"] = 10 * time.Second
		w.powerOff(c.nodes[0])
		c.awaitAgent(c.nodes[1], "app", "stop", time.Minute)
		c.runFor(5 * time.Second)
		if change {
			c.tracef("EVENT change of batch-limit")
			c.setClusterOption("batch-limit", "30")
		}
		c.runFor(20 * time.Minute)
		if on := c.runningOn(promotedOf("cldb")); on != "" {
			_, reply := runScheduler(c.dc().root.Copy(), c.time().Wall)
			t.Errorf("cldb is still promoted on %s, although store runs on %q; warnings: %s\n%s",
				on, c.runningOn("store"), strings.Join(reply.Warnings, "; "), w.story())
		}
	})
}

// This test checks that an instance stays promoted as long as its prerequisite, a clone, runs on enough nodes to
// satisfy the order constraint.
func TestInstanceStaysPromotedWhilePrerequisiteRuns(t *testing.T) {
	parallel(t)
	const home = `<rsc_location id="home" rsc="ms" role="Promoted" node="node2" score="1000"/>`
	for name, test := range namedVariants(t, map[string]struct {
		meta   []string
		change func(c *cluster)
	}{
		"the prerequisite returns to its node": {change: func(c *cluster) {
			for _, score := range []string{"-INFINITY", "0"} {
				c.modify("constraints", `<rsc_location id="ban" rsc="nets" node="node2" score="`+score+`"/>`)
				c.runFor(15 * time.Second)
			}
		}},
		"the unmanaged prerequisite gets another agent": {meta: []string{"clone-min=2"}, change: func(c *cluster) {
			c.modifyElement(plainXML("clnet", "is-managed=false"))
			c.runFor(time.Second)
			c.modifyElement(`<primitive id="clnet" type="Other"/>`)
		}},
	}) {
		t.Run(name, func(t *testing.T) {
			l := layout{
				resources:   cloneXML("nets", plainXML("clnet"), test.meta...) + cloneXML("ms", statefulXML("cldb"), "promotable=true"),
				constraints: orderXML("nets", "ms+") + home,
			}
			c := newCluster(t, 1, 3, l.config())
			w := watchLayout(c, l)
			test.change(c)
			c.runFor(time.Minute)
			if c.countLogged(": demote cldb") > 0 || c.runningOn(promotedOf("cldb")) != "node2" {
				t.Errorf("cldb did not stay promoted on node2\n%s", w.story())
			}
		})
	}
}
