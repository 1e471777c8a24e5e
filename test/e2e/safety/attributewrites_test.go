// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
)

// This test checks that an attribute update does not recreate a node that is being removed. One command removes
// the CIB entry of a retired remote node while a second command sets a new attribute on that node. Whichever
// command takes effect first, the entry must be gone afterward, because crm_attribute rejects an unknown node. The
// control case runs the commands one after the other, in both orders.
func TestAttributeUpdateDoesNotRecreateRemovedNode(t *testing.T) {
	t.Parallel()
	for title, removal := range map[string]string{
		"cibadmin": "cibadmin --delete --xpath //nodes/node[@uname='node4']",
		"crm_node": "crm_node --force -R node4",
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) { removeNodeDuringUpdate(t, removal, faulty) })
		})
	}
}

func removeNodeDuringUpdate(t *testing.T, removal string, simultaneous bool) {
	c := clusterWithService(t)
	c.write("entry.xml", 0o600, `<node id="node4" uname="node4" type="remote"/>`)
	for round := range map[bool]int{false: 10, true: 120}[simultaneous] {
		c.run(1, "cibadmin --create --scope nodes --xml-file "+c.path("entry.xml"))
		var failure error
		remove := func() { _, failure = c.try(1, removal) }
		// The update is refused if the node has already been removed.
		update := func() { _, _ = c.try(2, "crm_attribute --node node4 --name standby --update on") }
		switch {
		case simultaneous:
			var both sync.WaitGroup
			both.Go(update)
			// The purpose of this sleep is to vary the timing. It delays the removal by a different amount in each
			// round, so that the removal races with the update in at least one round.
			both.Go(func() { time.Sleep(time.Duration(round%20) * 2 * time.Millisecond); remove() })
			both.Wait()
		case round%2 == 0:
			remove()
			update()
		default:
			update()
			remove()
		}
		c.check(failure)
		if nodes := c.run(2, "cibadmin --query --scope nodes"); strings.Contains(nodes, "node4") {
			c.pause(5 * time.Second)
			t.Fatalf("round %d: the removed node is back, fenced: %q\n%s\n%s", round, c.read("fencing.log"), nodes, c.run(1, "crm_mon -1"))
		}
	}
	c.pause(2 * time.Second)
	if c.fencings() > 0 {
		t.Errorf("fenced: %q", c.read("fencing.log"))
	}
}

// This test checks that deleting an option restores its default, whichever of the option's two names
// (stonith-enabled or fencing-enabled) is stored in the CIB.
func TestDeletingAnAliasedOptionRestoresItsDefault(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.run(1, "crm_attribute --name stonith-enabled --update false")
		if faulty {
			c.run(1, "crm_attribute --name fencing-enabled --update false")
		}
		out, err := c.try(1, "crm_attribute --name stonith-enabled --delete")
		if left := c.run(1, "cibadmin -Q -o crm_config"); err == nil && out == "" && strings.Contains(left, `-enabled" value="false"`) {
			t.Errorf("the deletion succeeded silently, but fencing is still disabled:\n%s", left)
		}
	})
}

// This test checks that increments of a permanent attribute survive daemon crashes and a power loss. All nodes
// keep incrementing the attribute while the test kills cibd on each node in turn. All nodes then lose power. After
// the restart, the count must include every acknowledged increment, and must not exceed the number of attempts.
func TestAttributeIncrementsSurviveCrashAndPowerLoss(t *testing.T) {
	c := newCluster(t, 3, "token: 3000")
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing)
	c.run(1, "crm_attribute --node node1 --name count --update 0")
	var acknowledged, tried atomic.Int64
	var writers sync.WaitGroup
	var done atomic.Bool
	for n := 1; n <= 3; n++ {
		writers.Go(func() {
			for !done.Load() {
				tried.Add(1)
				if _, err := c.try(n, "crm_attribute --node node1 --name count --update value++"); err == nil {
					acknowledged.Add(1)
				} else {
					// Back off while cibd is down, to keep the number of failed attempts low. The test accepts any
					// final count up to the total number of attempts, so many failed attempts would weaken that
					// check.
					time.Sleep(200 * time.Millisecond)
				}
			}
		})
	}
	for n := 1; n <= 3; n++ {
		c.pause(2 * time.Second)
		for _, pid := range bare.Processes(c.path(name(n)), "cibd") {
			c.check(syscall.Kill(pid, syscall.SIGKILL))
		}
	}
	c.pause(2 * time.Second)
	done.Store(true)
	c.powerOff(1, 2, 3)
	writers.Wait()
	c.start(2, 3)
	c.awaitOnline(2, 3)
	got, err := strconv.ParseInt(strings.TrimSpace(c.run(2, "crm_attribute --node node1 --name count --query --quiet")), 10, 64)
	c.check(err)
	if got < acknowledged.Load() || got > tried.Load() {
		t.Errorf("count = %d, want from %d (acknowledged) to %d (tried)", got, acknowledged.Load(), tried.Load())
	}
}

// This test checks that the current crm_attribute applies each update exactly once, whether the local cibd is from
// the current release or an older one. A node has the current tool and an older cibd if its package has been
// upgraded but its daemons have not been restarted yet.
func TestAttributeUpdateIsAppliedOnceInMixedVersionCluster(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, first := range map[string]string{"one new node": present, "only older nodes": old} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startFrom(first, 1)
			c.startFrom(old, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service)
			c.awaitService(1, 2, 3)
			c.run(1, "crm_attribute --name count --update 0")
			for i := range 12 {
				c.run(1+i%3, "crm_attribute --name count --update value++")
			}
			c.pause(3 * time.Second)
			for n := 1; n <= 3; n++ {
				if got := c.run(n, "crm_attribute --name count --query --quiet"); got != "12\n" {
					t.Errorf("%s has the count %q, want 12", name(n), got)
				}
			}
			if c.fencings() > 0 || len(c.activeNodes()) != 1 {
				t.Errorf("fenced: %q, service on %v", c.read("fencing.log"), c.activeNodes())
			}
		})
	}
}

// This test checks that unusual XML content, such as comments and special characters, is restored from the CIB's
// change log after a power loss.
func TestUnusualXMLContentSurvivesPowerLoss(t *testing.T) {
	c := newCluster(t, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing)
	for i, text := range []string{
		`<node id="a'b]/&quot;" uname="odd" type="ping" description="one&#10;two&#9;&#13; é"/>`,
		`<node id="a'b]/&quot;" uname="odd" type="ping"><!-- quorate sha256 x --><utilization id="u"/></node>`,
		`<nodes><!-- a --><node id="7" uname="p" type="ping"/><!-- a --><node id="8" uname="q" type="ping"/></nodes>`,
		`<node id="a'b]/&quot;" description="  --> ]]&gt; "/>`,
	} {
		file := fmt.Sprintf("edit%d.xml", i)
		c.write(file, 0o600, text)
		c.run(1, "cibadmin --modify --allow-create --scope nodes --xml-file "+c.path(file))
	}
	want := c.run(1, "cibadmin -Q -o nodes")
	c.powerOff(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	if got := c.run(1, "cibadmin -Q -o nodes"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
