// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	maxNodes     = 9
	setUpTimeout = 10 * time.Minute
)

// A Config describes the guests.
type Config struct {
	Dir      string   // the absolute path of the cache directory, which also holds the disks of running guests
	Nodes    int      // the number of guests
	Packages []string // the Debian packages to install; their services are not enabled
	SetUp    string   // a shell script that runs on all guests at once before they are saved
}

// A Snapshot is a set of booted guests that has been saved to disk.
type Snapshot struct {
	config Config
	lock   *os.File // keeps other processes out of config.Dir
}

// Prepare returns a snapshot of guests that run the working tree's Quorate. It installs QEMU and the image tools on
// this machine if they are missing. The caller must close the snapshot.
func Prepare(ctx context.Context, config Config) (*Snapshot, error) {
	if config.Nodes < 1 || config.Nodes > maxNodes {
		return nil, fmt.Errorf("a lab has 1 to %d nodes, not %d", maxNodes, config.Nodes)
	}
	if err := os.MkdirAll(config.Dir, 0o755); err != nil {
		return nil, err
	}
	lock, err := os.Create(filepath.Join(config.Dir, "lock"))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		lock.Close()
		return nil, fmt.Errorf("lock %s: %w; wait for the other test run to end", config.Dir, err)
	}
	s := &Snapshot{config: config, lock: lock}
	if err := s.build(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close lets other processes use the cache directory.
func (s *Snapshot) Close() error { return s.lock.Close() }

func (s *Snapshot) path(elements ...string) string {
	return filepath.Join(s.config.Dir, filepath.Join(elements...))
}

func (s *Snapshot) build(ctx context.Context) error {
	if err := installHostPackages(ctx); err != nil {
		return fmt.Errorf("install QEMU and the image tools: %w", err)
	}
	if err := buildImage(ctx, s.path("image"), s.config.Packages); err != nil {
		return fmt.Errorf("build the Debian image: %w", err)
	}
	layer, err := buildLayer(ctx, s.config.Dir)
	if err != nil {
		return fmt.Errorf("build Quorate: %w", err)
	}
	version, err := run(ctx, qemu, "-version")
	if err != nil {
		return err
	}
	disk, err := os.Stat(s.path("image", "root"))
	if err != nil {
		return err
	}
	inputs := []string{layer, version, disk.ModTime().UTC().String(), fmt.Sprint(s.config, hardware), kernelOptions}
	return cached(s.path("saved"), inputs, func() error { return s.bootAndSave(ctx) })
}

func (s *Snapshot) bootAndSave(ctx context.Context) (err error) {
	l, err := s.newLab(ctx, func(*Node) string { return s.path("image", "root") })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	// Each step ends on all guests before the next begins, so that no guest sees the others pause.
	return l.inSteps(
		func(n *Node) error { return n.PowerOn(ctx) },
		func(n *Node) error {
			_, err := n.Run(ctx, setUpTimeout, "set -e\n"+s.config.SetUp+"\nsync")
			if err != nil {
				journal, _ := n.Run(ctx, time.Minute, "journalctl --no-pager -n 100") // the guest may be down
				return fmt.Errorf("set up %w\n%s%s", err, n.Console(), journal)
			}
			return nil
		},
		func(n *Node) error { return n.current().control(ctx, "stop", nil, nil) },
		func(n *Node) error { return n.current().save(ctx, s.path("saved", n.Name+".memory")) },
		func(n *Node) error {
			n.CutPower()
			return os.Rename(n.path("root.qcow2"), s.path("saved", n.Name+".qcow2"))
		},
	)
}

// Restore returns running guests in the state in which they were saved, with empty local and shared disks. The guests'
// clocks continue from the time of the snapshot. The caller must close the lab.
func (s *Snapshot) Restore(ctx context.Context) (*Lab, error) {
	l, err := s.newLab(ctx, func(n *Node) string { return s.path("saved", n.Name+".qcow2") })
	if err != nil {
		return nil, err
	}
	err = l.inSteps(
		func(n *Node) error { return n.start("-S", "-incoming", "defer") },
		func(n *Node) error { return n.current().load(ctx, s.path("saved", n.Name+".memory")) },
		func(n *Node) error { return n.current().control(ctx, "cont", nil, nil) },
	)
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// newLab creates the disks of guests that are switched off. It first removes any that a killed test run left behind.
func (s *Snapshot) newLab(ctx context.Context, rootDisk func(*Node) string) (*Lab, error) {
	l := &Lab{snapshot: s}
	for i := range s.config.Nodes {
		l.Nodes = append(l.Nodes, &Node{Name: fmt.Sprint("node", i+1), number: i + 1, lab: l})
	}
	if err := emptyDirectory(s.path("running")); err != nil {
		return nil, err
	}
	err := l.inSteps(
		func(n *Node) error { return createOverlay(ctx, n.path("root.qcow2"), rootDisk(n)) },
		func(n *Node) error { return createEmptyDisk(n.path("local")) },
	)
	err = errors.Join(err, createEmptyDisk(s.path("running", "shared")), createEmptyDisk(s.path("running", "spare")))
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// inSteps runs each step on all nodes at once, and waits for it before it begins the next.
func (l *Lab) inSteps(steps ...func(*Node) error) error {
	for _, step := range steps {
		var g errgroup.Group
		for _, n := range l.Nodes {
			g.Go(func() error { return step(n) })
		}
		if err := g.Wait(); err != nil {
			return err
		}
	}
	return nil
}
