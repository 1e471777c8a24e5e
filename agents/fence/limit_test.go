// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

func TestActionLimitOrdersTheActionsOfADevice(t *testing.T) {
	// The actions arrive one second apart. Each has a timeout of 60 s, and runs for 10 s unless it hangs.
	for _, c := range []struct{ limit, actions, want string }{
		{"", "monitor off", "0 10"},
		{"", "off monitor", "0 10"},
		{"", "monitor status reboot", "0 20 10"},
		{"", "hang off status", "0 31 never"},
		{"2", "monitor status off", "0 1 10"},
		{"-1", "monitor status off", "0 1 2"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var l limiter
			var wg sync.WaitGroup
			began, actions := time.Now(), strings.Fields(c.actions)
			got := make([]string, len(actions))
			for i, action := range actions {
				wg.Go(func() {
					got[i] = "never"
					call := Call{Device: "d", Action: action, Timeout: time.Minute, Params: map[string]string{"pcmk_action_limit": c.limit}}
					if release := l.acquire(t.Context(), clock.Runtime(), call); release != nil {
						got[i] = fmt.Sprint(time.Since(began).Seconds())
						<-time.After(map[bool]time.Duration{false: 10 * time.Second, true: time.Hour}[action == "hang"])
						release()
					}
				})
				<-time.After(time.Second)
			}
			if wg.Wait(); strings.Join(got, " ") != c.want || len(l.devices) > 0 {
				t.Errorf("%+v: the actions started at %v; %d devices are still in use", c, got, len(l.devices))
			}
		})
	}
}

func TestFencingWaitsForAMonitorOfADeviceWithOneSession(t *testing.T) {
	c, _ := installAgent(t, `mkdir "$0.session" || exit 1; sleep 0.2; rmdir "$0.session"`)
	params := map[string]string{"pcmk_monitor_retries": "1"}
	running := make(chan struct{})
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		req := agents.Request{Instance: "d", Type: "fence_x", Action: "start", Params: params, Timeout: time.Minute}
		req.Started = func(agents.Process) { close(running) }
		if r := c.Run(t.Context(), req); r.Exit != agents.OK {
			t.Errorf("the monitor failed: %+v", r)
		}
	})
	<-running
	if r := c.Call(t.Context(), Call{Device: "d", Agent: "fence_x", Action: "off", Target: "n1", Timeout: time.Minute}); r.Exit != agents.OK {
		t.Errorf("the fencing failed: %+v", r)
	}
}
