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
)

// An agent's commands can leave its process group: timeout(1) creates a new group, and "su -c" creates a
// new session. They must still be killed with the agent, or they could go on to start the service. The test
// uses cancellation instead of a timeout, so that it can choose the moment of the kill.
func TestKillingAgentAlsoKillsItsCommandsInOtherProcessGroups(t *testing.T) {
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

func TestKillingAgentSparesUnrelatedProcessGroups(t *testing.T) {
	got := groupsOf(10, map[int]stat{
		1:  {pgrp: 1, sess: 1},
		5:  {ppid: 1, pgrp: 5, sess: 5},    // the executor
		10: {ppid: 5, pgrp: 10, sess: 10},  // the agent
		11: {ppid: 1, pgrp: 11, sess: 10},  // an orphan in the agent's session
		12: {ppid: 10, pgrp: 12, sess: 12}, // a command in a new session
		13: {ppid: 12, pgrp: 13, sess: 13}, // its child in yet another session
		14: {ppid: 1, pgrp: 14, sess: 13},  // an orphan in that session
		20: {ppid: 5, pgrp: 20, sess: 20},  // another agent
		30: {ppid: 1, pgrp: 30, sess: 30},  // a daemon
	})
	if slices.Sort(got); !slices.Equal(got, []int{10, 11, 12, 13, 14}) {
		t.Errorf("the groups are %v", got)
	}
}
