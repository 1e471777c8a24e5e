// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a new <node> element for a remote or guest node gets type="remote". Without that type, the
// cluster would treat the node as a cluster node that has never joined, and would fence the node.
func TestNewEntryForRemoteNodeIsMarkedRemote(t *testing.T) {
	for name, want := range map[string]string{"guest": "remote", "far": "remote", "web-0": "remote", "gamma": "", "vm": ""} {
		c := configured(t, "primitive vm ocf:pacemaker:Dummy meta remote-node=guest\nprimitive far ocf:pacemaker:remote\n")
		document.Add(document.Child(c.Root(), "status"), "node_state", "id", "web-0", "uname", "web-0", "remote_node", "true")
		if err := c.Define([]string{"node", name, "attributes", "rack=1"}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		node := document.ChildWith(document.Section(c.Root(), "nodes"), "node", "uname", name)
		if got := document.Get(node, "type"); node == nil || got != want {
			t.Errorf("%s: the entry is %v with type %q, want type %q", name, node, got, want)
		}
	}
}

func TestGuestNodeCanBeDefinedBeforeItsResource(t *testing.T) {
	const node, vm = "node guest attributes rack=1", "primitive vm ocf:pacemaker:Dummy meta remote-node=guest"
	typed := begin(t)
	for _, line := range []string{node, vm} {
		if err := typed.Define(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []*Config{typed, configured(t, node+"\n"+vm+"\n")} {
		if got := c.Line("guest", nil); !strings.HasPrefix(got, "node guest:remote") {
			t.Errorf("the entry is %q", got)
		}
	}
}
