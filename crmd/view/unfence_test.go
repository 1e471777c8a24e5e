// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"testing"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/messaging"
)

// twoNodes returns the view of node1, which has quorum and has just lost node2.
func twoNodes(t *testing.T, flags ...string) *Cluster {
	t.Helper()
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources>
<primitive id="scsi" class="stonith" type="fence_scsi"/><primitive id="port" class="stonith" type="fence_port"/>
</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c := New(DefaultConfig(1, "node1", nil))
	c.Root, c.HaveQuorum = root, true
	c.FenceAgents.Track(root)
	c.FenceAgents.Learn("fence_scsi", fence.Info{OnAutomatic: true, OnTarget: true}, nil)
	c.FenceAgents.Learn("fence_port", fence.Info{OnAutomatic: true}, nil)
	c.Quorum = messaging.QuorumView{
		Quorate: true, Flags: flags, Nodes: []messaging.Node{{ID: 1, Name: "node1", Member: true}, {ID: 2, Name: "node2"}},
	}
	c.Peers.SetView(c.Quorum)
	c.Peers.Get(1).Member = messaging.MemberID{Node: 1, Client: 1}
	for _, n := range c.Peers.All() {
		c.Record(n).Apply(nodes.RingEntered, time.Second)
		c.Record(n).SetController(messaging.MemberID{Node: n.ID, Client: 1}, time.Second)
	}
	c.Nodes.Get("2").Depart(nodes.ControllerUnreachable, 2*time.Second)
	c.Nodes.Get("2").Depart(nodes.RingLeft, 2*time.Second)
	return c
}

// This test checks the conditions under which node1 may unfence nodes after losing contact with node2. With
// two_node, both nodes can have quorum at the same time, so quorum is not enough. node1 must also be certain that
// node2 is not using the shared disks.
func TestQuorumAloneDoesNotAllowUnfencingInATwoNodeCluster(t *testing.T) {
	for name, tc := range map[string]struct {
		flag      string
		devices   []string // the devices that have fenced node2
		restarted bool     // the controller of node1 has restarted since node2 left
		isKeyless bool     // node1 has never been unfenced
		want      bool
	}{
		"exclusive quorum":                   {flag: "Qdevice", want: true},
		"peer is not fenced":                 {flag: "2Node"},
		"peer is switched off":               {flag: "2Node", devices: []string{"ipmi"}, restarted: true, want: true},
		"peer has lost its reservation":      {flag: "2Node", devices: []string{"scsi"}, want: true},
		"neither node had a reservation":     {flag: "2Node", devices: []string{"scsi"}, isKeyless: true},
		"peer was not seen to leave":         {flag: "2Node", devices: []string{"scsi"}, restarted: true},
		"peer can close a port in turn":      {flag: "2Node", devices: []string{"port"}},
		"peer is cut off and confirmed down": {flag: "2Node", devices: []string{"port", "manual_ack"}, want: true},
	} {
		c := twoNodes(t, tc.flag)
		if !tc.isKeyless {
			c.Nodes.Get("1").NoteUnfencing()
		}
		if tc.restarted {
			c.Nodes.Get("1").SetController(messaging.MemberID{Node: 1, Client: 2}, 3*time.Second)
		}
		for _, d := range tc.devices {
			c.Nodes.Get("2").Fence(nodes.Report{Event: fencing.Event{Device: d}, CutsOff: c.CutsOff(d)}, 4*time.Second)
		}
		if got := c.MayUnfence(); got != tc.want {
			t.Errorf("%s: MayUnfence() = %t, want %t", name, got, tc.want)
		}
	}
}
