// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"golang.org/x/sync/errgroup"
)

// Options describes the lab to create.
type Options struct {
	// Nodes is the number of machines, at most 50. They are named node1 to nodeN.
	Nodes int
	// Image is an optional directory with the software to test. If it is set, the nodes overlay this directory on
	// the host's root, and the lab does not run "make install". The directory can hold another build of Quorate,
	// or a different cluster stack for comparison.
	Image string
	// Packages lists additional Debian packages for the nodes. Their files override the host's root, and are
	// overridden by the software under test.
	Packages Packages
	// Log receives progress messages.
	Log func(format string, args ...any)
}

// A Lab is a set of machines on one bridge.
type Lab struct {
	dir    string // the directory that holds everything that the lab writes
	opt    Options
	hub    *hub
	nodes  []*Node
	fence  *Fence
	reaper io.Closer // closing this makes the cleanup process remove the lab and exit
}

// Missing returns the reason why this machine cannot run a lab, or "" if it can.
func Missing() string {
	if os.Geteuid() != 0 {
		return "the lab needs root (network namespaces, systemd-nspawn)"
	}
	for _, p := range []string{"systemd-nspawn", "nsenter", "nft", "nginx", "curl"} {
		if _, err := exec.LookPath(p); err != nil {
			return fmt.Sprintf("the lab needs %s: install the packages of test/e2e/packages.txt", p)
		}
	}
	return ""
}

// Start builds and installs the stack, creates the machines and boots them.
func Start(ctx context.Context, opt Options) (*Lab, error) {
	if opt.Nodes < 1 || opt.Nodes > 50 {
		return nil, fmt.Errorf("lab: the number of nodes must be between 1 and 50, not %d", opt.Nodes)
	}
	if opt.Log == nil {
		opt.Log = func(string, ...any) {}
	}
	dir, err := os.MkdirTemp("", "quorate-lab-")
	if err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	l := &Lab{dir: dir, opt: opt}
	if err := l.make(ctx); err != nil {
		return nil, errors.Join(err, l.Down())
	}
	return l, nil
}

func (l *Lab) make(ctx context.Context) (err error) {
	if l.reaper, err = startReaper(l.dir); err != nil {
		return err
	}
	l.opt.Log("lab: installing")
	if err := l.install(ctx); err != nil {
		return err
	}
	if l.hub, err = newHub(); err != nil {
		return err
	}
	if l.fence, err = newFence(l); err != nil {
		return err
	}
	for i := range l.opt.Nodes {
		name := "node" + strconv.Itoa(i+1)
		n := &Node{lab: l, index: i + 1, Name: name, dir: filepath.Join(l.dir, name)}
		if err := n.create(ctx); err != nil {
			return err
		}
		l.nodes = append(l.nodes, n)
	}
	l.opt.Log("lab: booting %d nodes", l.opt.Nodes)
	return l.Boot(ctx)
}

// Boot powers on every node that is off.
func (l *Lab) Boot(ctx context.Context) error {
	var g errgroup.Group
	for _, n := range l.nodes {
		if !n.Running() {
			g.Go(func() error { return n.Boot(ctx) })
		}
	}
	return g.Wait()
}

// Nodes returns all nodes.
func (l *Lab) Nodes() []*Node { return l.nodes }

// Node returns node i, counting from 1.
func (l *Lab) Node(i int) *Node { return l.nodes[i-1] }

// ByName returns the node with the given name, or nil.
func (l *Lab) ByName(name string) *Node {
	for _, n := range l.nodes {
		if n.Name == name {
			return n
		}
	}
	return nil
}

// Fence returns the lab's fencing device.
func (l *Lab) Fence() *Fence { return l.fence }

// Renew powers off all nodes and resets their disks to the initial state. It does not boot them.
func (l *Lab) Renew(ctx context.Context) error {
	// Reset the simulated fence device last, because the nodes of the previous test can send it requests until they
	// are killed.
	defer l.fence.reset()
	var g errgroup.Group
	for _, n := range l.nodes {
		g.Go(func() error {
			n.Kill()
			return n.resetDisk(ctx)
		})
	}
	return g.Wait()
}

// Down powers off all nodes and removes the lab.
func (l *Lab) Down() error {
	if l.fence != nil {
		l.fence.stop()
	}
	for _, n := range l.nodes {
		n.Kill()
	}
	if l.hub != nil {
		l.hub.close()
	}
	err := destroy(l.dir)
	if l.reaper != nil {
		_ = l.reaper.Close()
	}
	return err
}

// SaveLogs copies each node's journal, console output, CIB and scheduler inputs to a directory.
func (l *Lab) SaveLogs(ctx context.Context, to string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return fmt.Errorf("lab: %w", err)
	}
	var errs []error
	for _, n := range l.nodes {
		errs = append(errs, n.saveLogs(ctx, to))
	}
	return errors.Join(errs...)
}
