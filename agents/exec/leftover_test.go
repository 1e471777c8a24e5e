// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"fmt"
	osexec "os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// This test checks that killing a leftover agent also kills the commands that the agent runs in other process
// groups. The agent in the test uses timeout(1), which runs a command in a new process group.
func TestLeftoverAgentIsKilledWithAllItsProcessGroups(t *testing.T) {
	agent := osexec.CommandContext(t.Context(), "sh", "-c", `timeout 100 sh -c 'echo $$; exec sleep 100'; :`)
	agent.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := agent.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = agent.Wait() }()
	var command int
	if _, err := fmt.Fscan(out, &command); err != nil {
		t.Fatal(err)
	}
	fd, err := unix.PidfdOpen(command, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0)
		_ = unix.Close(fd)
	}()
	KillLeftOver(agents.Process{PID: agent.Process.Pid, Start: StartTime(agent.Process.Pid)})
	n := -1
	for n < 0 { // Retry if a signal interrupts the poll.
		n, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 10_000)
	}
	if n == 0 {
		t.Error("the agent's command still runs")
	}
}
