// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This test checks what happens when the address of a remote node changes while resources might still be running
// at the old address. If the new address leads to a different machine, the controller must refuse the connection.
func TestActiveRemoteNodeCannotSwitchMachines(t *testing.T) {
	const canceledProbe = `<node_state id="far" address="old 3121" absent="false" unprobed="fs">
		<lrm><lrm_resources><lrm_resource id="fs"/></lrm_resources></lrm></node_state>`
	for title, c := range map[string]struct {
		state, address string
		running        []string
		isRefused      bool
	}{
		"cold start":               {address: "new 3121", isRefused: true},
		"cold start, same address": {address: "old 3121"},
		"cold start, same machine": {address: "new 3121", running: []string{"fs"}},
		"cold start, fenced":       {state: `<node_state id="far" absent="true"/>`, address: "new 3121"},
		"refresh":                  {state: canceledProbe, address: "new 3121", isRefused: true},
		"refresh, same machine":    {state: canceledProbe, address: "new 3121", running: []string{"fs"}},
	} {
		root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="far" uname="far" type="remote">
			<instance_attributes id="set"><nvpair id="mark" name="remote-in-use" value="` + status.InUseValue("old 3121") + `"/></instance_attributes>
			</node></nodes></configuration><status>` + c.state + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		l := nodeRunning(t, orderedConfig)
		l.Root = root
		l.ReadOptions()
		r := &remote{machine: newMachine(l.Cluster, roll.Remote("far"), "far", "far"), address: c.address}
		if got := l.isAnotherMachine(r, lrmd.Snapshot{Strays: c.running}); got != c.isRefused {
			t.Errorf("%s: the machine is refused: %t, want %t", title, got, c.isRefused)
		}
	}
}
