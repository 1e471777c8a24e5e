// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// requestRestore sends the same request as "cibadmin --replace --force", with a saved CIB as the data. If the
// argument "whole" is false, the request replaces only the configuration section. The simulation records the reply
// under the name that is given in the argument "attempt".
func (w *simCluster) requestRestore(n *node, attempt string, saved *etree.Element, whole bool) {
	req := cib.Request{Op: cib.OpReplace, Force: true, Section: "configuration", Data: document.Compact(saved)}
	if whole {
		req.Section = ""
	}
	n.next++
	n.asked[n.next] = attempt
	w.handle(n, &Write{ID: n.next, Req: req, Meta: operation.Meta{Client: "cibadmin", Written: "today"}})
}

// savedCIB returns a copy of a node's CIB with an additional resource.
func savedCIB(n *node) *etree.Element {
	saved := document.Clone(n.core.Root())
	document.Add(document.Section(saved, "resources"), "primitive", "id", "restored", "class", "lsb", "type", "x")
	return saved
}

func wantConfigurationOf(t *testing.T, saved *etree.Element, n *node) {
	t.Helper()
	want, got := document.Child(saved, "configuration"), document.Child(n.core.Root(), "configuration")
	if !document.Equal(want, got) {
		t.Errorf("the restore was acknowledged with quorum, but the resources are\n%swant\n%s",
			document.Format(document.Child(got, "resources")), document.Format(document.Child(want, "resources")))
	}
}

// This test checks that an acknowledged restore of a saved CIB is not lost in a merge. The same restore request is
// sent twice to an outdated replica. The first attempt changes the replica's document, but returns an error
// because other nodes might have a newer configuration. If the second attempt is acknowledged, the restored
// configuration must survive the merge.
func TestRestoredBackupSurvivesAMerge(t *testing.T) {
	withControl(t, "whole CIB", func(t *testing.T, whole bool) {
		w, outdated := startOutdatedReplica(t)
		saved := savedCIB(outdated)
		for _, attempt := range []string{"first", "second"} {
			w.requestRestore(outdated, attempt, saved, whole)
			w.drain()
			for range outdatedTicks {
				w.handle(outdated, &Tick{})
			}
		}
		if w.acked["first"] {
			t.Fatal("the first attempt was acknowledged")
		}
		acknowledged := w.acked["second"] && outdated.quorate
		w.healAndDrain()
		if acknowledged {
			wantConfigurationOf(t, saved, outdated)
		}
	})
}

// This test checks that a restore of a saved CIB is not acknowledged before it is on disk, even if the request is
// sent twice. The cluster has one node, whose disk has failed, so the first attempt fails. The administrator
// repeats the restore, and the node loses power. If the second attempt was acknowledged, the node must have the
// restored configuration after the reboot.
func TestRestoringABackupWaitsForTheDiskEvenOnRetry(t *testing.T) {
	withControl(t, "whole CIB", func(t *testing.T, whole bool) {
		w := newRunningCluster(t, 1)
		n := w.nodes[0]
		saved := savedCIB(n)
		n.diskFails = true
		for _, attempt := range []string{"first", "second"} {
			w.requestRestore(n, attempt, saved, whole)
			w.drain(n)
			w.save(n)
		}
		if w.acked["first"] {
			t.Fatal("the first attempt was acknowledged")
		}
		w.powerOff()
		w.healAndDrain()
		if w.safe["second"] {
			wantConfigurationOf(t, saved, n)
		}
	})
}
