// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// corosync-notifyd learns of nodes only from these keys, so they must show a restart that takes a single ring change.
func TestMemberKeysShowAQuickRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 2)
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		changes := make(chan string, 100)
		defer l.Nodes[1].Bus.ObserveCmap(func(_, e messaging.CmapEntry) {
			if e.Key == "runtime.members.2.status" || e.Key == "runtime.members.2.join_count" {
				changes <- e.Value
			}
		})()
		l.Kill(2)
		l.Hub.SetDrop(nil)
		l.Start(2)
		l.AwaitWhole()
		got := ""
		for len(changes) > 0 {
			got += <-changes + " "
		}
		if want := "left 2 joined "; got != want {
			t.Errorf("got the changes %q, want %q", got, want)
		}
	})
}
