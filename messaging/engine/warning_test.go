// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

func TestOverdueTokenIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var told []string
		l := conformance.NewLab(t, 3)
		l.Tune = func(c *engine.Config) {
			c.Totem.Token, c.TokenWarning = 2*time.Second, 500*time.Millisecond
			if c.Self != 1 {
				return
			}
			c.Announce = func(a engine.Announcement) {
				if strings.HasPrefix(a.Text, "Token has not") {
					mu.Lock()
					defer mu.Unlock()
					told = append(told, a.Level+" "+a.Text[:len("Token has not been received in 5")])
				}
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2, 3)
		time.Sleep(10 * time.Second) // simulated time
		mu.Lock()
		quiet := slices.Clone(told)
		mu.Unlock()
		l.Hub.SetDrop(func(netip.Addr, netip.Addr) bool { return true })
		l.Await(1, false, 1)
		mu.Lock()
		defer mu.Unlock()
		want := []string{"notice Token has not been received in 5", "notice Token has not been received in 1"}
		if len(quiet) > 0 || cmp.Diff(want, told[:min(len(told), 2)]) != "" {
			t.Errorf("logged on an idle ring: %q; logged without a network: %q", quiet, told)
		}
	})
}
