// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// bootTimeout is generous, because emulated processors on a busy machine are very slow.
const bootTimeout = 10 * time.Minute

// A Node is one guest.
type Node struct {
	Name string

	number       int
	lab          *Lab
	unplugged    atomic.Bool // the power switch cannot turn the guest on
	disconnected atomic.Bool // the network drops the guest's frames

	switching sync.Mutex              // serializes start and stop
	machine   atomic.Pointer[machine] // the latest QEMU process, or nil before the first
}

func (n *Node) path(name string) string { return n.lab.snapshot.path("running", n.Name+"."+name) }

func (n *Node) current() *machine { return n.machine.Load() }

// Running reports whether the guest has power and has not been reset.
func (n *Node) Running() bool {
	m := n.current()
	return m != nil && !m.hasExited()
}

// Run runs a shell script as root, and returns its standard output. It works without the guest's network. It fails if
// the script fails or exceeds the timeout, or if the guest goes down first.
func (n *Node) Run(ctx context.Context, timeout time.Duration, script string) (string, error) {
	if !n.Running() {
		return "", fmt.Errorf("%s is off", n.Name)
	}
	r, err := n.current().run(ctx, timeout, script)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("exit code %d\n%s%s", r.Code, r.Stdout, r.Stderr)
	}
	if err != nil {
		return r.Stdout, fmt.Errorf("%s: %s: %w", n.Name, script, err)
	}
	return r.Stdout, nil
}

// CutPower stops the guest at once. It stays off until PowerOn is called, even if a fence agent tries to reboot it.
func (n *Node) CutPower() {
	n.unplugged.Store(true)
	n.stop()
}

// PowerOn boots the guest if it is off, and waits until it accepts commands.
func (n *Node) PowerOn(ctx context.Context) error {
	n.unplugged.Store(false)
	if err := n.start(); err != nil {
		return err
	}
	if _, err := n.Run(ctx, bootTimeout, "true"); err != nil {
		return fmt.Errorf("boot %w\n%s", err, n.Console())
	}
	return nil
}

// SetConnected connects the guest to the network or disconnects it. The guest does not see its link change.
func (n *Node) SetConnected(connected bool) { n.disconnected.Store(!connected) }

// Console returns what the guest's kernel and QEMU have printed in this lab.
func (n *Node) Console() string {
	text, err := os.ReadFile(n.path("console"))
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// start starts QEMU with additional arguments, unless it is running.
func (n *Node) start(args ...string) error {
	n.switching.Lock()
	defer n.switching.Unlock()
	if n.lab.closed.Load() {
		return errors.New("the lab is closed")
	}
	if n.Running() {
		return nil
	}
	m, err := startMachine(n, args)
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	n.machine.Store(m)
	return nil
}

func (n *Node) stop() {
	n.switching.Lock()
	defer n.switching.Unlock()
	if m := n.current(); m != nil {
		m.kill()
		<-m.exited
	}
}
