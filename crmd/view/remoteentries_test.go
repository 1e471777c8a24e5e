// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

func TestRemoteNodeCanReuseNameOfRemovedNode(t *testing.T) {
	const (
		remote = `<primitive id="Node4" class="ocf" provider="pacemaker" type="remote"/>`
		guest  = `<primitive id="vm"><meta_attributes id="m"><nvpair id="p" name="remote-node" value="node4"/></meta_attributes></primitive>`
	)
	for name, tc := range map[string]struct {
		entry, resource, expected     string
		isInRing, hasController, want bool
	}{
		"remote node":        {resource: remote, expected: "down", want: true},
		"guest node":         {resource: guest, expected: "down", want: true},
		"other resource":     {resource: `<primitive id="node4" class="lsb" type="remote"/>`, expected: "down"},
		"only the ring runs": {resource: remote, expected: "down", isInRing: true, want: true},
		"node is online":     {resource: remote, expected: "down", isInRing: true, hasController: true},
		"node has an entry":  {resource: remote, expected: "down", entry: `<node id="4" uname="node4"/>`},
		"node needs fencing": {resource: remote, expected: "member"},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes>` + tc.entry + `</nodes><resources>` + tc.resource +
				`</resources></configuration><status><node_state id="4" uname="node4" expected="` + tc.expected + `"/></status></cib>`))
			if err != nil {
				t.Fatal(err)
			}
			c := New(DefaultConfig(1, "node1", func() string { return "id" }), step.Time{})
			c.Root = root
			c.ReadOptions()
			c.Peers.Get(4).Ring = tc.isInRing
			if tc.hasController {
				c.Peers.Get(4).Member = messaging.MemberID{Node: 4, Client: 1}
			}
			if got := c.IsReplacedByRemote("4", "node4"); got != tc.want {
				t.Errorf("IsReplacedByRemote returned %v, want %v", got, tc.want)
			}
		})
	}
}
