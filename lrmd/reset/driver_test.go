// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestUnreliableWatchdogDriverIsRefused(t *testing.T) {
	for name, tc := range map[string]struct {
		options            uint32
		identity           string
		noWayOut, reliedOn bool
		want               error
	}{
		"magic close":              {options: unix.WDIOF_MAGICCLOSE},
		"alarm only":               {options: unix.WDIOF_MAGICCLOSE | unix.WDIOF_ALARMONLY, want: errAlarmOnly},
		"alarm only with nowayout": {options: unix.WDIOF_ALARMONLY, noWayOut: true, want: errAlarmOnly},
		"stops on close":           {options: unix.WDIOF_SETTIMEOUT, want: errStopsOnClose},
		"nowayout":                 {options: unix.WDIOF_SETTIMEOUT, noWayOut: true},
		"IPMI":                     {identity: "IPMI"},
		"upgrade of an SBD node":   {options: unix.WDIOF_SETTIMEOUT, reliedOn: true},
	} {
		t.Run(name, func(t *testing.T) {
			m, driver := machine{t: t}, &fakeDriver{}
			w := &Watchdog{Device: filepath.Join(t.TempDir(), "device"), reliedOn: tc.reliedOn}
			w.fakeInfo = &unix.WatchdogInfo{Options: tc.options}
			copy(w.fakeInfo.Identity[:], tc.identity)
			w.fakeIoctl = new(func(f *os.File, request uint, value int) (int, error) {
				if tc.noWayOut && request == unix.WDIOC_SETOPTIONS && value == disableCard {
					return 0, unix.EBUSY
				}
				return driver.ioctl(f, request, value)
			})
			m.must(os.WriteFile(w.Device, nil, 0o600))
			for range 2 {
				if _, err := w.Feed(5 * time.Second); !errors.Is(err, tc.want) {
					t.Fatalf("got %v, want %v", err, tc.want)
				}
			}
			if tc.want == nil && slices.Contains(driver.calls, "disable") {
				t.Error("a usable device was disarmed")
			}
			if written, _ := os.ReadFile(w.Device); tc.want != nil && string(written) != "V" {
				t.Error("a refused device was left armed")
			}
		})
	}
}
