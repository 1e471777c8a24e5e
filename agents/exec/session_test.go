// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/procstate"
)

// This test checks that an agent's commands are killed with the agent even if they have left the agent's process
// group. For example, timeout(1) creates a new group, and "su -c" creates a new session. A command that survived
// could go on to start the service. The test cancels the run instead of waiting for a timeout, in order to control
// the moment of the kill.
func TestChildrenInOtherProcessGroupsAreKilledWithAgent(t *testing.T) {
	for name, wrapper := range map[string]string{"same group": "env", "own group": "timeout 300", "own session": "setsid -w"} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "pid")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			done := make(chan Outcome, 1)
			go func() {
				done <- Runner{}.Run(ctx, Command{
					Path: "/bin/sh", Args: []string{"-c", wrapper + ` sh -c 'echo $$ >"$FILE"; exec sleep 300'; exit $?`},
					Env: []string{"PATH=" + os.Getenv("PATH"), "FILE=" + file},
				})
			}()
			var pid int
			pollUntil(t, "the command has started", func() bool {
				b, _ := os.ReadFile(file)
				pid, _ = strconv.Atoi(strings.TrimSpace(string(b)))
				return pid > 0
			})
			started := StartTime(pid)
			cancel()
			if out := <-done; !out.Cancelled {
				t.Fatalf("the run was not canceled: %+v", out)
			}
			pollUntil(t, "the command has ended", func() bool { return StartTime(pid) != started })
		})
	}
}

func pollUntil(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func TestUnrelatedProcessGroupsAreNotKilledWithAgent(t *testing.T) {
	got := groupsOf(10, map[int]procstate.Stat{
		1:  {Group: 1, Session: 1},
		5:  {Parent: 1, Group: 5, Session: 5},    // the executor
		10: {Parent: 5, Group: 10, Session: 10},  // the agent
		11: {Parent: 1, Group: 11, Session: 10},  // an orphan in the agent's session
		12: {Parent: 10, Group: 12, Session: 12}, // a command in a new session
		13: {Parent: 12, Group: 13, Session: 13}, // a child of process 12, in yet another session
		14: {Parent: 1, Group: 14, Session: 13},  // an orphan in session 13
		20: {Parent: 5, Group: 20, Session: 20},  // another agent
		30: {Parent: 1, Group: 30, Session: 30},  // a daemon
	})
	if slices.Sort(got); !slices.Equal(got, []int{10, 11, 12, 13, 14}) {
		t.Errorf("the groups are %v", got)
	}
}
