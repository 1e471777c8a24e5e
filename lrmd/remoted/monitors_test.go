// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"log/slog"
	"net"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/link"
)

// newMachine returns the daemon state of a remote node, and a function that attaches a cluster node to the remote
// node.
func newMachine(t *testing.T) (*machine, func(host string) *link.Session) {
	t.Helper()
	dir := t.TempDir()
	files := link.Files{Authkey: dir + "/authkey", Key: dir + "/key", Trusted: dir + "/trusted"}
	if err := os.WriteFile(files.Authkey, []byte("0123456789abcdef"), 0o600); err != nil {
		t.Fatal(err)
	}
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{door: link.NewDoor(link.DoorConfig{Files: files, HoldFile: dir + "/hold", Log: slog.New(slog.DiscardHandler)})}
	go m.door.Serve(t.Context(), lis)
	return m, func(host string) *link.Session {
		dialer, target := link.Dialer{Files: files}, link.Target{Node: "far", Host: host, Address: lis.Addr().String()}
		if err := dialer.Ask(t.Context(), target, link.Claim); err != nil {
			t.Fatal(err)
		}
		s, err := dialer.Attach(t.Context(), target)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		return s
	}
}

func TestFailedMonitorIsRetriedOnlyAfterSessionLoss(t *testing.T) {
	for name, tc := range map[string]struct {
		interval time.Duration
		ends     bool
		runs     int
	}{
		"the session works":           {time.Second, false, 1},
		"the session ends":            {time.Second, true, 2},
		"the session of a probe ends": {0, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			m, attach := newMachine(t)
			s, runs := attach("node1"), 0
			res := m.runAttached(t.Context(), agents.Request{Action: "monitor", Interval: tc.interval}, func() agents.Result {
				if runs++; tc.ends {
					s.Close()
					s = attach("node2")
				}
				return agents.Result{Exit: agents.GenericError}
			})
			if runs != tc.runs || res.Exit != agents.GenericError {
				t.Errorf("the agent ran %d times with the result %v, want %d times and a failure", runs, res.Exit, tc.runs)
			}
		})
	}
}
