// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

// A fakeDriver records the requests that change a watchdog's countdown.
type fakeDriver struct {
	timeout int
	calls   []string
}

func (d *fakeDriver) ioctl(_ *os.File, request uint, value int) (int, error) {
	switch request {
	case unix.WDIOC_SETTIMEOUT:
		d.timeout = value
		d.calls = append(d.calls, fmt.Sprint("timeout ", value))
	case unix.WDIOC_SETOPTIONS:
		d.calls = append(d.calls, map[int]string{enableCard: "enable", disableCard: "disable"}[value])
	case unix.WDIOC_KEEPALIVE:
		d.calls = append(d.calls, "ping")
	}
	return d.timeout, nil
}

// fakeStore simulates systemd's file descriptor store by listening on NOTIFY_SOCKET. It returns a function that
// processes the pending notifications and returns the file in the store, or nil if the store is empty.
func fakeStore(t *testing.T) func() *os.File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "n")
	t.Setenv("NOTIFY_SOCKET", path)
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	var stored *os.File
	return func() *os.File {
		m := machine{t: t}
		_, err := conn.WriteToUnix([]byte("end"), &net.UnixAddr{Name: path, Net: "unixgram"})
		m.must(err)
		for text, oob := make([]byte, 256), make([]byte, 256); ; {
			n, oobn, _, _, err := conn.ReadMsgUnix(text, oob)
			m.must(err)
			if !strings.HasSuffix(string(text[:n]), "\nFDNAME="+storedName) {
				return stored
			}
			stored = nil
			if messages, _ := unix.ParseSocketControlMessage(oob[:oobn]); len(messages) > 0 {
				fds, err := unix.ParseUnixRights(&messages[0])
				m.must(err)
				stored = os.NewFile(uintptr(fds[0]), storedName)
			}
		}
	}
}

func TestWatchdogDeviceStaysOpenAfterExecutorCrash(t *testing.T) {
	for name, tc := range map[string]struct {
		end  func(*Watchdog) error
		want []string
	}{
		"disarm":       {func(w *Watchdog) error { _, err := w.Feed(0); return err }, []string{"disable"}},
		"exit":         {func(w *Watchdog) error { return w.Close(1500 * time.Millisecond) }, []string{"timeout 2"}},
		"overdue exit": {func(w *Watchdog) error { return w.Close(-time.Second) }, []string{"timeout 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			m, stored, driver, path := machine{t: t}, fakeStore(t), &fakeDriver{}, filepath.Join(t.TempDir(), "device")
			m.must(os.WriteFile(path, nil, 0o600))
			first := &Watchdog{Device: path, fakeIoctl: new(driver.ioctl)}
			_, err := first.Feed(5 * time.Second)
			// A real watchdog device cannot be opened a second time while it is open. The test simulates this by
			// removing the file that stands in for the device.
			m.must(err, first.file.Close(), os.Remove(path))
			if stored() == nil {
				t.Fatal("the armed device is not in the store")
			}

			driver.calls = nil
			second := &Watchdog{Device: path, fakeIoctl: new(driver.ioctl)}
			second.adopt(stored())
			_, err = second.Feed(4 * time.Second)
			m.must(err, tc.end(second))
			if d := cmp.Diff(append([]string{"timeout 4", "enable", "ping"}, tc.want...), driver.calls); d != "" {
				t.Error(d)
			}
			if stored() != nil {
				t.Error("the device is still in the store")
			}
		})
	}
}
