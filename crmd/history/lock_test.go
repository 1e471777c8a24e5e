// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"
	"time"
)

func TestPendingStartEndsShutdownLock(t *testing.T) {
	for action, keeps := range map[string]bool{"monitor": true, "start": false, "migrate_from": false} {
		stop, next := op("stop", 0, "1:1:0:"+uuid), op(action, 0, "2:2:0:"+uuid)
		if action == "monitor" {
			next = op(action, 0, "2:2:7:"+uuid)
		}
		stop.Params[lockParam], next.Params[lockParam] = "1000", "1000"
		n := NewNode("1", "node1")
		n.Add(result(stop, 1, 0, 0), OriginUpdate, nil)
		n.Add(Pending(next, time.Unix(2000, 0)), OriginUpdate, nil)
		if got := Locked(n.Resource("web").Element()); got != keeps {
			t.Errorf("with a pending %s, Locked returns %t, want %t", action, got, keeps)
		}
	}
}
