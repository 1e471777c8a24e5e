// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
)

// requestAs sends a request, and records its answer under the given name.
func (w *simCluster) requestAs(n *node, name string, req cib.Request) {
	n.asked[n.next+1] = name
	w.request(n, req)
}

func (w *simCluster) setTransientAttr(n *node, name, value string) {
	n.next++
	w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: "1", AttrUpdate: cib.AttrUpdate{Node: "node1", Name: name, Value: value}}})
	w.drain()
}

// This test checks that an outdated replica does not acknowledge a deletion that a later merge
// would undo. The deletion uses an XPath expression that also matches a transient attribute,
// so on the outdated replica it changes only the status section.
//
// Node 2 is put in standby while node 1 is down. The cluster is then restarted, and the ring
// gains quorum while only node 1 runs cibd. On node 1, the administrator takes all nodes out
// of standby with "cibadmin --delete-all --force --xpath //nvpair[@name='standby']". If the
// command succeeds, node 2 must not be in standby after the merge.
func TestAcknowledgedXPathDeletionSurvivesMerge(t *testing.T) {
	withControl(t, "a transient attribute matches too", func(t *testing.T, transient bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		outdated, other := w.nodes[0], w.nodes[1]
		w.crash(outdated)
		w.drain()
		w.requestAs(other, "standby", cib.Request{Op: cib.OpCreate, Section: "nodes", Data: []byte(`<node id="2" uname="node2">` +
			`<instance_attributes id="nodes-2"><nvpair id="nodes-2-standby" name="standby" value="on"/></instance_attributes></node>`)})
		w.drain()
		if !w.safe["standby"] {
			t.Fatal("the standby was not acknowledged with quorum")
		}
		w.rebootOnly(outdated)
		w.boot(other)
		w.drain()
		if transient {
			w.setTransientAttr(outdated, "standby", "on")
		}
		w.requestAs(outdated, "deletion", cib.Request{Op: cib.OpDeleteAll, Force: true, XPath: "//nvpair[@name='standby']"})
		w.drain()
		acknowledged := w.acked["deletion"] && outdated.quorate
		w.healAndDrain()
		if acknowledged && has(outdated.core.Root(), "nodes-2-standby") {
			t.Error("the deletion was acknowledged with quorum, but node 2 is still in standby")
		}
	})
}

// This test checks that a repeated deletion is not acknowledged until the first attempt is on
// disk. The repetition itself changes only the status section, so it would not normally wait
// for the disk.
//
// On a node whose disk has failed, the administrator deletes a resource and its history with
// "cibadmin --delete-all --force --xpath //*[@id='old']", and gets an error. The controller
// then writes new history for the resource, and the administrator repeats the command. If the
// second command succeeds, the resource must stay deleted after a power failure.
func TestRepeatedXPathDeletionWaitsForDisk(t *testing.T) {
	withControl(t, "the history matches too", func(t *testing.T, history bool) {
		w := newRunningCluster(t, 1)
		n := w.nodes[0]
		w.request(n, putResource("old"))
		w.drain()
		n.diskFails = true
		for _, attempt := range []string{"first", "second"} {
			w.requestAs(n, attempt, cib.Request{Op: cib.OpDeleteAll, Force: true, XPath: "//*[@id='old']"})
			w.drain(n)
			w.save(n)
			if history {
				w.request(n, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, HeldOnly: true, Data: []byte(
					`<node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="old"/></lrm_resources></lrm></node_state>`)})
				w.drain(n)
			}
		}
		if w.acked["first"] {
			t.Fatal("the first attempt was acknowledged")
		}
		w.powerOff()
		w.healAndDrain()
		if w.safe["second"] && has(n.core.Root(), "old") {
			t.Error("the deletion was acknowledged with quorum, but the resource is back")
		}
	})
}

// This test checks that a node saves a copy of the configuration that a merge discards, even if the only lost
// change is a setting on the root element.
func TestMergeBacksUpDiscardedRootAttribute(t *testing.T) {
	withControl(t, "only a root setting", func(t *testing.T, rootOnly bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		isolated := w.nodes[2]
		w.isolate(isolated)
		w.drain()
		req := putResource("lost")
		if rootOnly {
			req = cib.Request{Op: cib.OpModify, Data: []byte(`<cib remote-tls-port="1234"/>`)}
		}
		w.requestAs(isolated, "change", req)
		w.drain()
		if !w.acked["change"] {
			t.Fatal("the change was refused")
		}
		w.healAndDrain()
		root := isolated.core.Root()
		if !has(root, "lost") && document.Get(root, "remote-tls-port") == "" && len(isolated.discarded) == 0 {
			t.Errorf("the change was discarded without being saved; the log ends with %q", isolated.log[len(isolated.log)-3:])
		}
	})
}

func TestIsStatusPath(t *testing.T) {
	for path, want := range map[string]bool{
		"/cib/status/node_state[@id='1']/lrm":          true,
		"//lrm_resource[@id='a'] | //ticket_state":     true,
		"//node_state[@id='1'] | //node[@id='1']":      false,
		"/cib/status/../configuration/nodes/node":      false,
		"//node_state/ancestor::cib//nvpair[@id='id']": false,
		"": false,
	} {
		if got := isStatusPath(path); got != want {
			t.Errorf("isStatusPath(%q) = %t, want %t", path, got, want)
		}
	}
}
