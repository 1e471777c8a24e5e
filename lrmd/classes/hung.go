// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/systemd"
	"github.com/quorate/quorate/internal/clock"
)

// A resource agent or its interpreter can be stored on the same volume as the application that the agent manages.
// If that volume hangs, the system calls that find and start the agent hang too, and cannot be interrupted. Before
// each operation, a separate goroutine therefore reads the files of the agent and the interpreter. If that
// goroutine hangs, the operation stops waiting for it and times out.

// maxHungReads limits the number of hung reads for each agent file. A read is hung if it has timed out but is
// still blocked in the kernel. The limit is needed because each hung read occupies a thread.
const maxHungReads = 8

// The agentFiles type checks that an agent's file can be read without hanging. It looks for the file in a list of
// directories, and is safe for concurrent use.
type agentFiles struct {
	dirs  []string
	clock clock.Clock
	read  func(path string) (found bool)

	mu   sync.Mutex
	hung map[string]int // guarded by mu; the number of abandoned reads of each agent
}

func newAgentFiles(ck clock.Clock, dirs ...string) *agentFiles {
	if ck == nil {
		ck = clock.Runtime()
	}
	return &agentFiles{dirs: dirs, clock: ck, read: readProgram, hung: map[string]int{}}
}

// await tries to read the file of the requested agent. It returns nil as soon as the file system responds, even if
// the file does not exist. If the request times out or is canceled first, await returns the failure to report for
// the request.
func (f *agentFiles) await(ctx context.Context, req agents.Request) *agents.Result {
	name := filepath.Join(req.Provider, req.Type)
	if req.Timeout <= 0 || !filepath.IsLocal(name) {
		return nil
	}
	failure := agents.Failed(agents.GenericError, agents.StatusTimeout,
		"cannot read the agent %s or its interpreter in time; check for a hung file system", name)
	if f.addHung(name, 0) >= maxHungReads {
		return &failure
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, dir := range f.dirs {
			if f.read(filepath.Join(dir, name)) {
				return
			}
		}
	}()
	expired := make(chan struct{})
	timer := f.clock.AfterFunc(req.Timeout, func() { close(expired) }) // cheaper than NewTimer; see ADR 10
	defer timer.Stop()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		// The operation was canceled, so its read of the agent file is not recorded as hung. Many monitors can be
		// canceled at once, and recording their reads could exceed maxHungReads.
		return &agents.Result{Exit: agents.GenericError, Status: agents.StatusCancelled}
	case <-expired:
	}
	f.addHung(name, 1)
	go func() {
		<-done
		f.addHung(name, -1)
	}()
	return &failure
}

// addHung adds n to the named agent's count of hung reads, and returns the new count. A read is hung if it has timed
// out but is still blocked.
func (f *agentFiles) addHung(name string, n int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hung[name] += n
	if f.hung[name] == 0 {
		delete(f.hung, name)
	}
	return f.hung[name]
}

// readProgram reads the beginning of a program and of its interpreter, and reports whether the program exists.
func readProgram(path string) bool {
	head, found := readHead(path)
	if line, isScript := strings.CutPrefix(head, "#!"); isScript {
		if words := strings.Fields(line); len(words) > 0 {
			readHead(words[0])
		}
	}
	return found
}

func readHead(path string) (head string, found bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return "", false
	}
	// This runs twice for every agent, and package os would try to add the file to Go's poller.
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return "", true
	}
	defer func() { _ = syscall.Close(fd) }()
	var buffer [256]byte                // the kernel's limit for the line that names an interpreter
	n, _ := syscall.Read(fd, buffer[:]) // An error is reported later, when the agent runs.
	return string(buffer[:max(n, 0)]), true
}

// A scriptClass is an agent class whose agents are scripts. An operation times out if reading its script hangs.
type scriptClass struct {
	Class
	files *agentFiles
	units *systemd.Class // supervises agents that stop systemd units; nil on a relocated node
}

// Run implements [Class].
func (c scriptClass) Run(ctx context.Context, req agents.Request) agents.Result {
	began := c.files.clock.Now()
	if failure := c.files.await(ctx, req); failure != nil {
		return *failure
	}
	// Deduct the time that it took to read the agent's file from the operation's timeout. The time is rounded down to
	// whole seconds, so normally nothing is deducted.
	if waited := (c.files.clock.Now() - began).Truncate(time.Second); waited > 0 && req.Timeout > 0 {
		req.Timeout = max(req.Timeout-waited, time.Second)
	}
	if c.units != nil {
		defer c.units.SuperviseAgent(ctx, req)()
	}
	return c.Class.Run(ctx, req)
}

// Available reports whether the class should appear in the node's list of agent classes.
func (c scriptClass) Available(ctx context.Context) bool {
	a, ok := c.Class.(interface{ Available(context.Context) bool })
	return !ok || a.Available(ctx)
}
