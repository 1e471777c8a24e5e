// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that an outdated node does not acknowledge a no-op write that the merge
// then overrides. Node 1 is down while a setting is changed from 0 to 1234. The cluster is
// restarted, and node 1's replica starts first. An administrator sets the value to 0 on node
// 1, which changes nothing there. The write waits for the other replicas to join. It must not
// succeed if the merge then brings in the value 1234.
func TestNoOpWriteFailsIfAMergeChangesTheValue(t *testing.T) {
	withControl(t, "attribute of the root", func(t *testing.T, onRoot bool) {
		set := func(port int) cib.Request {
			if onRoot {
				return cib.Request{Op: cib.OpModify, Data: fmt.Appendf(nil, `<cib remote-clear-port="%d"/>`, port)}
			}
			data := fmt.Appendf(nil, `<primitive id="p" class="lsb" type="x" description="%d"/>`, port)
			return cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: data}
		}
		w := newRunningCluster(t, 3)
		outdated := w.nodes[0]
		w.request(outdated, set(0))
		w.drain()
		w.crash(outdated)
		w.request(w.nodes[1], set(1234))
		w.drain()
		w.powerOff()
		w.start(outdated)
		w.boot(w.nodes[1])
		w.drain()
		outdated.asked[outdated.next+1] = "back"
		w.request(outdated, set(0))
		w.drain()
		w.healAndDrain()
		if w.safe["back"] && strings.Contains(string(document.Compact(outdated.core.Root())), `"1234"`) {
			t.Error("the write was acknowledged with quorum, but the value is still 1234")
		}
	})
}
