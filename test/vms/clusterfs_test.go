// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/test/internal/vm"
)

// preallocate creates all of the GFS2 drill's files and blocks in advance. When Linux replays a journal, it adds the
// failed node's allocations to the counters that df shows, but does not lock them. An update can then be lost, and
// fsck.gfs2 would report that. The file's data is journaled instead, so that the records still depend on the replay.
const preallocate = `touch note
chattr +j ` + sharedFile + `
dd status=none if=/dev/zero of=` + sharedFile + ` bs=64K count=128 conv=notrunc,fsync
echo 1 | tee /sys/fs/gfs2/*/statfs_sync`

func TestGFS2KeepsRecordsThroughPowerCutPartitionAndReboot(t *testing.T) {
	d := newDrill(t)
	page := d.openPage("recipes/gfs2")
	page.run("Starting the lock managers")
	page.run("Creating the file system")
	fs := d.startClusterFS("Replaying journal", preallocate)

	fs.lose(d.node2, func() { page.run("Testing a failure") })
	d.wantEvents(fenced(d.node2))

	// The isolated node can keep writing under the locks that it holds, until it is fenced.
	fs.lose(d.node1, func() {
		d.node1.SetConnected(false)
		fs.awaitFencing()
		d.node1.SetConnected(true)
		d.powerOn(d.node1)
	})
	d.wantEvents(fenced(d.node2), fenced(d.node1))

	fs.reboot(d.node3)
	fs.stopWriters()
	page.run("Checking the file system")
	fs.verify()
	d.wantEvents(fenced(d.node2), fenced(d.node1), vm.Event{Node: "node3", Cause: vm.Self})
	d.wantNoFailures()
}

func TestOCFS2KeepsRecordsThroughPowerCut(t *testing.T) {
	d := newDrill(t)
	page := d.openPage("recipes/ocfs2")
	page.run("Starting the lock manager")
	page.run("Creating the file system")
	fs := d.startClusterFS("Begin replay journal", "")

	fs.lose(d.node2, func() { page.run("Testing a failure") })
	fs.stopWriters()
	page.run("Checking the file system")
	fs.verify()
	d.wantEvents(fenced(d.node2))
	d.wantNoFailures()
}

func fenced(n *vm.Node) vm.Event { return vm.Event{Node: n.Name, Cause: vm.Fenced} }

// sharedFile is in a subdirectory, so that a write fails on a node that has only the empty mount point.
const sharedFile = "/srv/data/client/records"

// A clusterFS is a file system to which all nodes write. Their records alternate in one file, so the nodes
// compete for its lock and its blocks.
type clusterFS struct {
	d       *drill
	replay  string // what the kernel logs when it replays a journal
	writers map[*vm.Node]*client
	fencing atomic.Pointer[fencingTimes] // the first fencing since the latest failure, or nil
}

// fencingTimes holds the times at which the power switch was asked to fence a node, and at which it did so.
type fencingTimes struct{ requested, done time.Time }

// recordNumber returns the position in the shared file of a node's nth record. Nodes are numbered from 0.
func (fs *clusterFS) recordNumber(node, nth int) int { return (nth-1)*len(fs.d.Nodes) + node + 1 }

// startClusterFS creates the shared file, runs the script prepare in the mount point, and starts the writers.
func (d *drill) startClusterFS(replay, prepare string) *clusterFS {
	d.t.Helper()
	fs := &clusterFS{d: d, replay: replay, writers: map[*vm.Node]*client{}}
	d.run(d.node1, fmt.Sprintf("cd /srv/data; mountpoint .; mkdir client; touch %s\n%s\nsync -f .", sharedFile, prepare))
	for i, n := range d.Nodes {
		fs.writers[n] = d.startClient(func(nth int) string { return writeRecord(fs.recordNumber(i, nth), "of="+sharedFile) }, n)
	}
	d.BeforeFencing(fs.delayFencing)
	fs.awaitWrites()
	return fs
}

func (fs *clusterFS) awaitWrites() {
	fs.d.t.Helper()
	for _, n := range fs.d.Nodes {
		fs.writers[n].awaitWrites(n)
	}
}

func (fs *clusterFS) stopWriters() {
	for _, c := range fs.writers {
		c.stop()
	}
}

func (d *drill) others(n *vm.Node) []*vm.Node {
	return slices.DeleteFunc(slices.Clone(d.Nodes), func(other *vm.Node) bool { return other == n })
}

// delayFencing makes the power switch as slow as a real one. DLM then has time to ask for the same fencing as the
// scheduler, and to recover too early if it gets a wrong answer.
func (fs *clusterFS) delayFencing(target *vm.Node) {
	requested := time.Now()
	const watch = `for i in 1 2 3 4 5; do sleep 1; done; dlm_tool ls; dmesg`
	var g errgroup.Group
	for _, n := range fs.d.others(target) {
		g.Go(func() error {
			out, err := n.Run(fs.d.ctx, time.Minute, watch)
			if err == nil && (strings.Contains(out, fs.replay) || !strings.Contains(out, "wait fencing")) {
				err = fmt.Errorf("%s does not wait for the fencing of %s:\n%s", n.Name, target.Name, out)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		fs.d.t.Error(err)
	}
	fs.fencing.CompareAndSwap(nil, &fencingTimes{requested, time.Now()})
}

func (fs *clusterFS) awaitFencing() {
	fs.d.t.Helper()
	before := len(fs.d.Events())
	fs.d.until(func() error {
		if len(fs.d.Events()) == before {
			return fmt.Errorf("no further node has been fenced: %v", fs.d.Events())
		}
		return nil
	})
}

// disturb runs a function that takes a node away and brings it back, and waits until all nodes write again. No write
// may fail on the other nodes. It returns what their kernels have logged meanwhile, and the longest pause in their writes.
func (fs *clusterFS) disturb(target *vm.Node, action func()) (kernelLog string, longest pause) {
	d := fs.d
	d.t.Helper()
	for _, n := range d.others(target) {
		d.run(n, "dmesg --clear")
		fs.writers[n].forgetErrors()
	}
	began := time.Now()
	action()
	fs.awaitWrites()
	for _, n := range d.others(target) {
		fs.writers[n].wantNoErrors()
		kernelLog += d.run(n, "dmesg")
		if p := fs.writers[n].longestPause(began); p.length() > longest.length() {
			longest = p
		}
	}
	return kernelLog, longest
}

// lose runs a function that makes a node fail and brings it back. The node's journal must be replayed, but only after
// the node has been fenced.
func (fs *clusterFS) lose(target *vm.Node, fail func()) {
	d := fs.d
	d.t.Helper()
	fs.fencing.Store(nil)
	kernelLog, p := fs.disturb(target, fail)
	f := fs.fencing.Load()
	if f == nil || strings.Count(kernelLog, fs.replay) != 1 {
		d.t.Fatalf("want one fencing of %s and one replay of its journal, got %v and:\n%s", target.Name, d.Events(), kernelLog)
	}
	d.logf("the loss of %s paused the writes for %.1f s: %.1f s until fencing, %.1f s in the power switch and %.1f s for recovery",
		target.Name, p.length().Seconds(), f.requested.Sub(p.from).Seconds(), f.done.Sub(f.requested).Seconds(), p.to.Sub(f.done).Seconds())
}

// reboot reboots a node cleanly, which must leave no journal to replay.
func (fs *clusterFS) reboot(target *vm.Node) {
	d := fs.d
	d.t.Helper()
	kernelLog, p := fs.disturb(target, func() {
		d.run(target, "systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot")
		d.until(func() error {
			if target.Running() {
				return fmt.Errorf("%s is still running", target.Name)
			}
			return nil
		})
		d.powerOn(target)
	})
	if strings.Contains(kernelLog, fs.replay) {
		d.t.Fatalf("a journal was replayed after the clean reboot of %s:\n%s", target.Name, kernelLog)
	}
	d.logf("the reboot of %s paused the writes for %.1f s", target.Name, p.length().Seconds())
}

// verify checks that each node finds the acknowledged records of all nodes. The writers must have stopped.
func (fs *clusterFS) verify() {
	d := fs.d
	d.t.Helper()
	var acknowledged []int
	for i, n := range d.Nodes {
		for nth := range len(fs.writers[n].acknowledged) {
			acknowledged = append(acknowledged, fs.recordNumber(i, nth+1))
		}
	}
	for _, n := range d.Nodes {
		missing := missingRecords(d.run(n, `tr -d ' \0' <`+sharedFile), slices.Max(acknowledged))
		missing = slices.DeleteFunc(missing, func(number int) bool { return !slices.Contains(acknowledged, number) })
		if len(missing) > 0 {
			d.t.Fatalf("of %d acknowledged records, %s lacks %v", len(acknowledged), n.Name, missing)
		}
	}
	d.logf("each node has all %d acknowledged records", len(acknowledged))
}
