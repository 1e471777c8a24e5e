// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// A controller crashes and is restarted while the ring waits for a dead node. The other
// controllers must learn of the crash before they learn of the successor.
func TestCrashOfAClientIsReportedBeforeTheJoinOfItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		join := func(b messaging.Bus) messaging.Group {
			g, err := b.Join(t.Context(), messaging.GroupController)
			if err != nil {
				t.Fatal(err)
			}
			return g
		}
		process := l.Nodes[2].Engine.Bus(100)
		observer, old := join(l.Nodes[1].Bus), join(process)
		conformance.Read(t, observer, func(ev messaging.Event) bool { return conformance.Members(ev) == 2 })

		l.Kill(3)
		<-time.After(300 * time.Millisecond)
		_ = process.Close()
		<-time.After(200 * time.Millisecond)
		successor := join(l.Nodes[2].Engine.Bus(101))

		conformance.Read(t, observer, func(ev messaging.Event) bool {
			cc, ok := ev.(*messaging.ConfigChange)
			if !ok || len(cc.Joined) == 0 {
				return false
			}
			if len(cc.Members) != 2 {
				t.Errorf("members are %v: %v has joined, but its dead predecessor %v has not left", cc.Members, successor.Self(), old.Self())
			}
			return true
		})
	})
}
