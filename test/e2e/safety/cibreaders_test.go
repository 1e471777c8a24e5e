// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// clusterAfterTimedMaintenance returns a cluster in which a date rule has just turned maintenance mode on or off. Pass
// the date operation "gt" to turn maintenance mode on, or "lt" to turn it off. Fencing is disabled, and the service
// runs on node3, which is not the DC. For the control case, pass faulty=false. The function then also makes an
// unrelated CIB change after the rule has taken effect.
func clusterAfterTimedMaintenance(t *testing.T, operation string, faulty bool) *cluster {
	c := newCluster(t, 3)
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.startWithSeparateDaemon(3, "messagingd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	at := time.Now().Add(6 * time.Second).UTC().Format(time.RFC3339)
	c.loadConfig(1, "property window: rule date "+operation+" "+at+" maintenance-mode=true")
	c.pause(10 * time.Second)
	if !faulty {
		c.run(1, "crm_attribute -n cluster-delay -v 61s")
	}
	c.pause(time.Second)
	c.logStatusAtEnd(1)
	return c
}

// This test checks that a node stops its service when the node loses its messaging daemon. Maintenance mode would
// prevent that stop, but a date rule has just turned maintenance mode off.
func TestNodeWithoutMessagingDaemonStopsServiceOnceMaintenanceHasExpired(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterAfterTimedMaintenance(t, "lt", faulty)
		c.signal(3, "messagingd", syscall.SIGTERM)
		c.awaitOnline(1, 2)
		c.pause(12 * time.Second)
		c.check(c.runsOn(1, 2)())
	})
}

// This test checks that a node in maintenance mode keeps its service running when the node loses quorum. A date rule
// has turned maintenance mode on just before the loss of quorum.
func TestServiceSurvivesQuorumLossDuringScheduledMaintenance(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterAfterTimedMaintenance(t, "gt", faulty)
		c.splitAll()
		c.pause(8 * time.Second)
		c.wantNoInstanceStopped()
	})
}

// This test checks a fencing level that selects its targets by a node attribute. The level must also apply to a node
// that gets the attribute through an id-ref. In this test, node3 has an id-ref to the attribute set of node2.
func TestFencingLevelMatchesReferencedNodeAttribute(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, sharedStrips)
		set := `<instance_attributes id="own"><nvpair id="own-rack" name="rack" value="1"/></instance_attributes>`
		if faulty {
			set = `<instance_attributes id-ref="rack1"/>`
		}
		c.write("new.xml", 0o600, `<configuration><nodes>
<node id="2"><instance_attributes id="rack1"><nvpair id="rack1-rack" name="rack" value="1"/></instance_attributes></node>
<node id="3">`+set+`</node></nodes><fencing-topology>
<fencing-level id="both" index="1" target-attribute="rack" target-value="1" devices="a,b"/></fencing-topology></configuration>`)
		c.run(1, "cibadmin -M -x "+c.path("new.xml"))
		t.Log(c.run(1, "crm_mon -1 -A"))
		c.checkFencingCutsBothSupplies()
	})
}

// latestVersion returns the version of the configuration in the form that "cib undo" accepts.
func (c *cluster) latestVersion() string {
	return "0." + regexp.MustCompile(` epoch="(\d+)"`).FindStringSubmatch(c.run(1, "cibadmin -Q --no-children"))[1] + ".0"
}

// This test checks that "cib undo" does not lose a later change to another fencing level. An administrator adds a
// level for node1, adds a second device to the level of node3, and then undoes the first change. Whether the undo
// succeeds or is refused, node3 must be fenced with both devices.
func TestUndoKeepsDeviceAddedToOtherFencingLevel(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, sharedStrips+"fencing_topology node3: a node2: a")
		levels := "node3: a node2: a node1: a"
		if faulty {
			levels = "node1: a node3: a node2: a"
		}
		c.loadConfig(1, "fencing_topology "+levels)
		version := c.latestVersion()
		c.run(2, "stonith_admin --register-level node3 --index 1 --device b")
		t.Log(c.try(1, "cib undo "+version))
		c.checkFencingCutsBothSupplies()
	})
}

// This test checks that a resource stays in the right resource set when two edits of an order constraint are merged.
// The first edit adds or removes a whole set. The second edit adds the stopped resource x to the set that is ordered
// before the service svc. The merge happens when a "crm configure" session commits, or when "cib undo" reverts the
// first edit. The cluster is allowed to refuse the merge. In every case, svc must not start, because x is stopped.
func TestConcurrentEditsKeepResourceInOrderSet(t *testing.T) {
	for _, title := range []string{"session removes", "session adds", "undo addition", "undo removal"} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				config := noFencing + service + " meta target-role=Stopped\nprimitive x ocf:test:service params mark=x meta target-role=Stopped\n"
				for _, id := range []string{"a", "b", "d", "p", "q"} {
					config += "primitive " + id + " ocf:test:service params mark=" + id + "\n"
				}
				const order = "order o Mandatory: "
				first, second := "( a b ) ( svc d )", "( a b ) ( svc d ) ( p q )"
				if faulty {
					second = "( p q ) ( a b ) ( svc d )"
				}
				if title == "session adds" || title == "undo removal" {
					first, second = second, first
				}
				withX := order + strings.Replace(second, "a b", "a b x", 1)
				c := startedCluster(t, config+order+first)
				c.loadConfig(1, order+second)
				if version := c.latestVersion(); strings.HasPrefix(title, "undo") {
					c.loadConfig(2, withX)
					t.Log(c.try(1, "cib undo "+version))
				} else {
					c.commitAfter(order+first, func() { c.loadConfig(2, withX) })
				}
				t.Log(c.run(1, "crm configure show o"))
				c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
				c.awaitIdle(1)
				if nodes := c.activeNodes(); len(nodes) > 0 {
					t.Errorf("svc runs on %v although its prerequisite x is stopped", nodes)
				}
			})
		})
	}
}

// commitAfter loads configuration text into a "crm configure" session, and calls the given function while the
// session is still open. It then commits the session without the force option.
func (c *cluster) commitAfter(text string, meanwhile func()) {
	c.write("session.crm", 0o644, text+"\n")
	var out strings.Builder
	session := c.command(c.t.Context(), 1, "quorate", "crm", "configure")
	session.Stdout, session.Stderr = &out, &out
	in, err := session.StdinPipe()
	c.check(err)
	c.check(session.Start())
	_, err = io.WriteString(in, "load update "+c.path("session.crm")+"\nsave "+c.path("edited")+"\n")
	c.check(err)
	c.awaitCreation("edited")
	meanwhile()
	_, err = io.WriteString(in, "commit\n")
	c.check(err)
	c.check(in.Close())
	c.t.Log(session.Wait(), out.String())
}

// This test checks that a resource with an unusual parameter name is not restarted while its parameters are
// unchanged.
func TestUnusualParameterNameCausesNoRestart(t *testing.T) {
	for title, param := range map[string]string{"control": "ab", "space": "a b", "digit": "1a", "colon": "x:y", "empty": ""} {
		t.Run(title, func(t *testing.T) {
			c := startedCluster(t, noFencing)
			c.write("new.xml", 0o600, `<primitive id="svc" class="ocf" provider="test" type="service"><instance_attributes id="p">
<nvpair id="mark" name="mark" value="active"/><nvpair id="n" name="`+param+`" value="1"/></instance_attributes></primitive>`)
			c.run(1, "cibadmin -C -o resources -x "+c.path("new.xml"))
			c.awaitService(1, 2, 3)
			for _, value := range []string{"61s", "62s", "63s"} {
				c.run(1, "crm_attribute -n cluster-delay -v "+value)
				c.pause(2 * time.Second)
			}
			t.Log(c.try(1, "crm_verify -LV"))
			c.wantNoInstanceStopped()
		})
	}
}
