// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/lrmd/server/wire"
)

// A slowDevice runs until its timeout, and records whether it was interrupted.
type slowDevice struct {
	Devices
	wasInterrupted chan bool
}

func (d slowDevice) Call(ctx context.Context, call fence.Call) agents.Result {
	select {
	case <-ctx.Done():
		d.wasInterrupted <- true
	case <-time.After(call.Timeout):
		d.wasInterrupted <- false
	}
	return agents.Result{}
}

func TestOnlyStatusQueryEndsWithItsCaller(t *testing.T) {
	for _, action := range []string{"status", "off", "reboot", "on"} {
		synctest.Test(t, func(t *testing.T) {
			d := slowDevice{wasInterrupted: make(chan bool)}
			s := &service{power: newPower(Power{Devices: d})}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, _ = s.Fence(ctx, wire.FromFenceCall(fence.Call{Action: action, Timeout: time.Minute}))
			if got := <-d.wasInterrupted; got != (action == "status") {
				t.Errorf("%s: interrupted: %t", action, got)
			}
		})
	}
}
