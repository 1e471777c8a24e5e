// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/ipc"
)

func TestFailedMonitorIsRepeatedOnlyAfterAnOutageOfTheCIBDaemon(t *testing.T) {
	// The agent always exits with OK, so a monitor that expects another code fails.
	inRole := func(want agents.ExitCode) agents.Request {
		params := map[string]string{"CRM_meta_op_target_rc": strconv.Itoa(int(want))}
		return agents.Request{Provider: "heartbeat", Action: "monitor", Interval: time.Minute, Params: params}
	}
	monitor, probe := inRole(agents.NotRunning), inRole(agents.NotRunning)
	probe.Interval = 0
	for name, test := range map[string]struct {
		req          agents.Request
		isRestarted  bool          // the daemon is replaced during the first run
		hang, absent time.Duration // the daemon's states from the start, in this order
		takes        time.Duration // the duration of the first run
		runs         int
		maxWait      time.Duration
	}{
		"the daemon works":             {req: monitor, runs: 1},
		"it has been restarted":        {req: monitor, isRestarted: true, runs: 2},
		"it has just crashed":          {req: monitor, absent: time.Second, runs: 2, maxWait: 2 * time.Second},
		"it hangs until it is killed":  {req: monitor, hang: 15 * time.Second, absent: time.Second, runs: 2, maxWait: hangLimit},
		"it stays away":                {req: monitor, absent: time.Hour, runs: 1, maxWait: restartLimit},
		"it keeps hanging":             {req: monitor, hang: time.Hour, runs: 1, maxWait: hangLimit + pingTimeout},
		"it stalls during the run":     {req: monitor, hang: 7 * time.Second, takes: 8 * time.Second, runs: 2, maxWait: 8 * time.Second},
		"the monitor is merely slow":   {req: monitor, takes: 8 * time.Second, runs: 1, maxWait: 8 * time.Second},
		"the role is as expected":      {req: inRole(agents.OK), isRestarted: true, runs: 1},
		"the role is wrong":            {req: inRole(agents.RunningPromoted), isRestarted: true, runs: 2},
		"the operation does not recur": {req: probe, isRestarted: true, runs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, runs := time.Now(), 0
				g := cibRestartGuard{socket: filepath.Join(t.TempDir(), "cibd.sock"), log: slog.New(slog.DiscardHandler)}
				g.ping = func(context.Context, string) error {
					switch since := time.Since(began); {
					case since < test.hang:
						<-time.After(pingTimeout)
						return context.DeadlineExceeded
					case since < test.hang+test.absent:
						return ipc.ErrUnavailable
					}
					return nil
				}
				if err := os.WriteFile(g.socket, nil, 0o600); err != nil {
					t.Fatal(err)
				}
				g.run(t.Context(), test.req, func() agents.Result {
					if runs++; test.isRestarted {
						if err := os.Chtimes(g.socket, began, began); err != nil {
							t.Error(err)
						}
					}
					<-time.After(time.Until(began.Add(test.takes)))
					return agents.Result{Exit: agents.OK}
				})
				if waited := time.Since(began); runs != test.runs || waited > test.maxWait {
					t.Errorf("got %d runs after %v, want %d within %v", runs, waited, test.runs, test.maxWait)
				}
			})
		})
	}
}

func TestPingTellsAHungDaemonFromAnAbsentOne(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "cibd.sock")
	if err := pingDaemon(t.Context(), socket); err == nil || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("an absent daemon gave the error %v", err)
	}
	lis, err := ipc.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	defer lis.Close()
	if err := pingDaemon(t.Context(), socket); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a daemon that accepts no connection gave the error %v", err)
	}
}
