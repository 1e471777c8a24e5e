// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"testing"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This test checks how long the DC waits if its CIB might be outdated. If quorum requires a majority of the nodes,
// the DC must wait indefinitely. If the cluster can have quorum without a majority, the wait must end after
// cibWait.
func TestDCWaitsIndefinitelyForANewerCIBOnlyIfQuorumNeedsAMajority(t *testing.T) {
	in, out := messaging.Node{Member: true}, messaging.Node{}
	for name, tc := range map[string]struct {
		quorum messaging.QuorumView
		waits  bool
	}{
		"majority":          {messaging.QuorumView{Nodes: []messaging.Node{in, in, out}}, true},
		"two_node":          {messaging.QuorumView{Nodes: []messaging.Node{in, in}, Flags: []string{"2Node"}}, false},
		"quorum device":     {messaging.QuorumView{Nodes: []messaging.Node{in, in}, Flags: []string{"Qdevice"}}, false},
		"last_man_standing": {messaging.QuorumView{Nodes: []messaging.Node{in, in, out, out}}, false},
	} {
		c := New(Config{NewID: func() string { return "id" }}, step.Time{})
		c.Quorum = tc.quorum
		c.CIBCheck.Answered(false, c.Now.Mono)
		if !c.DistrustsCIB() {
			t.Errorf("%s: the DC does not wait at all", name)
		}
		if c.Now.Mono += cibWait; c.DistrustsCIB() != tc.waits {
			t.Errorf("%s: still waiting: %t", name, c.DistrustsCIB())
		}
	}
}
