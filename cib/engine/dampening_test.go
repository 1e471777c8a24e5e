// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
)

func TestShortenedDampeningDelayAppliesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := start(t, cibtest.NewNet().Bus(1, "node1"), t.TempDir(), nil)
		set := func(up cib.AttrUpdate) {
			t.Helper()
			up.Name = "ping"
			if err := e.SetAttr(t.Context(), up); err != nil {
				t.Fatal(err)
			}
		}
		set(cib.AttrUpdate{Value: "first", SetDampen: true, Dampen: 600 * time.Second})
		set(cib.AttrUpdate{Value: "second", SetDampen: true, Dampen: 4 * time.Second})
		time.Sleep(3 * time.Second)
		set(cib.AttrUpdate{Value: "third"}) // this update must not postpone the timer
		if strings.Contains(text(t, e), "third") {
			t.Error("the value was not dampened")
		}
		time.Sleep(2 * time.Second)
		if !strings.Contains(text(t, e), "third") {
			t.Error("the value still waits for the old delay")
		}
	})
}
