// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

func TestWarningAboutResourcesOnRemovedNode(t *testing.T) {
	const (
		cluster = `option dc-version=2.1.5-quorate stonith-enabled=true
node n1
primitive f class=stonith type=fence_xvm
primitive a
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false" kind="remote"/>
ran n1 a monitor rc=7
ran far a start
`
		connected   = "ran n1 far start class=ocf provider=pacemaker type=remote\n"
		maintenance = "option maintenance-mode=true\n"
	)
	for name, c := range map[string]struct {
		text  string
		warns bool
	}{
		"deleted in maintenance":      {connected + maintenance, true},
		"the holder has restarted":    {maintenance, true},
		"removed resources are kept":  {connected + "option stop-orphan-resources=false", true},
		"the node is being emptied":   {connected, false},
		"the node is being fenced":    {"", false},
		"the node is idle":            {connected + maintenance + "ran far a stop", false},
		"the connection still exists": {"primitive far ocf:pacemaker:remote\n" + connected + maintenance, false},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB(cluster + c.text)
			if err != nil {
				t.Fatal(err)
			}
			res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime})
			if err != nil {
				t.Fatal(err)
			}
			warns := slices.ContainsFunc(res.Blocks, func(text string) bool {
				return strings.HasPrefix(text, "node far has no configured connection, but still runs unmanaged resources (a)")
			})
			if warns != c.warns {
				t.Errorf("want a warning: %v, got %q", c.warns, res.Blocks)
			}
		})
	}
}
