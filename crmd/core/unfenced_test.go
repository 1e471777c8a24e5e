// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// cibWith returns a CIB with node states and the given value of stonith-enabled.
func cibWith(t *testing.T, fencing string) *etree.Element {
	t.Helper()
	d := etree.NewDocument()
	if err := d.ReadFromString("<cib>" + fmt.Sprintf(head, fencing, "") + "<status/></cib>"); err != nil {
		t.Fatal(err)
	}
	return d.Root()
}

// This test checks that the controller logs a single warning if fencing is disabled in a two_node cluster. Such a
// cluster is unsafe, because both nodes would have quorum after a split.
func TestTwoNodeClusterWithoutFencingLogsAWarning(t *testing.T) {
	parallel(t)
	ring := func(flags ...string) step.Event {
		return step.Quorum{View: messaging.QuorumView{Self: 1, Quorate: true, Flags: flags, Nodes: []messaging.Node{{ID: 1, Name: "node1", Member: true}}}}
	}
	c := New(view.DefaultConfig(1, "node1", func() string { return "boot" }), step.Time{})
	warnings := func(ev step.Event) (n int) {
		for _, e := range c.Step(step.Time{}, ev) {
			if l, ok := e.(step.Log); ok && l.Level == step.Warn && strings.Contains(l.Msg, "two_node is set but fencing is disabled") {
				n++
			}
		}
		return n
	}
	version := cib.Version{Epoch: 1}
	for _, tc := range []struct {
		what string
		ev   step.Event
		want int
	}{
		{"two_node, the document is not known yet", ring("2Node", "Quorate"), 0},
		{"fencing is on", step.CIBSnapshot{Root: cibWith(t, "true"), Version: version}, 0},
		{"fencing is off", step.CIBSnapshot{Root: cibWith(t, "false"), Version: version}, 1},
		{"nothing new", ring("2Node", "Quorate"), 0},
		{"three nodes", ring("Quorate"), 0},
		{"two again", ring("2Node"), 1},
	} {
		if got := warnings(tc.ev); got != tc.want {
			t.Errorf("%s: %d warnings, want %d", tc.what, got, tc.want)
		}
	}
}
