// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// errorCounter wraps a test so that errors logged by replicas are counted instead of failing the test.
type errorCounter struct {
	testing.TB
	count int
}

func (c *errorCounter) Fatalf(string, ...any) { c.count++ }

// This test checks that an XML namespace prefix in a status write does not break a later synchronization. The
// write declares the prefix on its <status> element and uses it in a child element. The declaration is not copied
// into the document. Node 3, which is outdated, then joins and must be able to synchronize.
func TestXMLNamespaceInStatusSectionDoesNotBreakSynchronization(t *testing.T) {
	withControl(t, "prefixed attribute", func(t *testing.T, prefixed bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		first, outdated := w.nodes[0], w.nodes[2]
		w.crash(outdated)
		w.drain()
		w.commit(first, 1)
		id := first.asked[first.next]
		name := "note"
		if prefixed {
			name = "x:note"
		}
		data := fmt.Appendf(nil, `<status xmlns:x="urn:example"><node_state id="9" %s="a"/></status>`, name)
		w.request(first, cib.Request{Op: cib.OpCreate, Section: "status", Data: data})
		w.drain()

		logged := &errorCounter{TB: t}
		w.t = logged
		w.start(outdated)
		for range 200 {
			for _, n := range w.nodes {
				w.run(n, -1)
				w.deliverNext(n)
				w.save(n)
			}
		}
		if !has(outdated.core.Root(), id) {
			_, err := document.Parse(document.Compact(first.core.Root()))
			t.Errorf("node 3 is %s without an acknowledged write, after %d logged errors: %v", outdated.core.Mode(), logged.count, err)
		}
	})
}

func TestSynchronizationStallsIfChosenDocumentIsUnparsable(t *testing.T) {
	w := newRunningCluster(t, 3)
	outdated := w.nodes[2]
	w.crash(outdated)
	w.drain()
	w.commit(w.nodes[0], 1)
	w.t = &errorCounter{TB: t}
	w.mutate = func(m *message) {
		if m.Part != nil {
			m.Part.Data = []byte("<")
		}
	}
	w.start(outdated)
	for range 50 {
		for _, n := range w.nodes {
			w.run(n, -1)
			w.deliverNext(n)
			if n == outdated && n.core.Mode() == ModeReady {
				t.Fatal("the outdated node is ready")
			}
		}
	}
	w.t, w.mutate = t, nil
	for range restartSyncAfter {
		w.handle(outdated, &Tick{})
	}
	w.drain()
	w.check(1, false)
}
