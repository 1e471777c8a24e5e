// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/transport"
)

// A deviceLab is a lab in which the device section of corosync.conf can be edited. All nodes have the same file.
type deviceLab struct {
	*conformance.Lab
	t         *testing.T
	mu        sync.Mutex
	section   string                                  // guarded by mu
	disks     map[string]*memoryDisk                  // guarded by mu; keyed by path
	servers   map[string]*witness                     // guarded by mu; keyed by host
	agreed    map[messaging.NodeID]quorum.DeviceTerms // guarded by mu; what each node has saved
	boots     atomic.Uint64
	lastVoter messaging.NodeID       // this node takes longer than the others to read its file
	onCommit  atomic.Pointer[func()] // called once, when the first node commits a reload
}

func diskSection(path string) string {
	return "device {\nmodel: disk\ndisk {\npath: " + path + "\n}\n}"
}

func serverSection(host string) string {
	return "device {\nmodel: net\nnet {\nhost: " + host + "\nalgorithm: lms\n}\n}"
}

// Write copies the nodes' warnings about quorum and configuration to the test log.
func (l *deviceLab) Write(line []byte) (int, error) {
	if s := string(line); strings.Contains(s, "quorate") || strings.Contains(s, "configuration") {
		l.t.Log(strings.TrimSpace(s))
	}
	return len(line), nil
}

func newDeviceLab(t *testing.T, count int, section string) *deviceLab {
	l := &deviceLab{
		Lab: conformance.NewLab(t, count), t: t, section: section,
		disks: map[string]*memoryDisk{}, servers: map[string]*witness{}, agreed: map[messaging.NodeID]quorum.DeviceTerms{},
	}
	l.Log = slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelWarn}))
	l.Tune = func(c *engine.Config) {
		base := *c
		l.load(c)
		c.Read = func(context.Context) (*engine.Draft, error) {
			if base.Self == l.lastVoter {
				time.Sleep(500 * time.Millisecond)
			}
			next := base
			l.load(&next)
			return &engine.Draft{
				Config: next, Digest: next.Digest,
				Wire:    []transport.LinkConfig{{Bind: netip.AddrPortFrom(next.Links[0].Local, next.Links[0].Port)}},
				Compare: func(messaging.NodeID, []byte) []string { return nil },
				Publish: func() error {
					if f := l.onCommit.Swap(nil); f != nil {
						(*f)()
					}
					return nil
				},
			}, nil
		}
	}
	l.StartAll()
	t.Cleanup(l.StopAll)
	l.AwaitWhole()
	time.Sleep(15 * time.Second)
	return l
}

func (l *deviceLab) edit(section string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.section = section
}

// load parses the lab's current corosync.conf, and configures a node's votes and quorum device in the same way as
// package node.
func (l *deviceLab) load(c *engine.Config) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := "totem {\nversion: 2\ncluster_name: lab\n}\nquorum {\nprovider: corosync_votequorum\n" + l.section + "\n}\nnodelist {\n"
	core := disk.Config{
		Node: uint32(c.Self), Cluster: "lab", Boot: l.boots.Add(1), Interval: disk.DefaultInterval, Misses: disk.DefaultMisses,
	}
	for _, n := range c.Nodes {
		text += fmt.Sprintf("node {\nnodeid: %d\nname: node%d\nring0_addr: 198.51.100.%d\n}\n", n.ID, n.ID, n.ID)
		core.Nodes = append(core.Nodes, uint32(n.ID))
	}
	parsed, err := conf.Read("corosync.conf", []byte(text+"}\n"))
	if err != nil || len(parsed.Warnings) > 0 {
		l.t.Errorf("the scenario went wrong: the file is invalid or draws a warning: %v", err)
		return
	}
	c.Quorum, c.Digest = parsed.Voting(c.Self), sha256.Sum256([]byte(text))
	self := c.Self
	c.Quorum.AgreedDevice = l.agreed[self]
	c.SaveDevice = func(terms quorum.DeviceTerms) error {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.agreed[self] = terms
		return nil
	}
	d := parsed.Quorum.Device
	if d.Model == "" {
		return
	}
	c.Quorum.Device = quorum.Device{Name: "Qdevice", Votes: parsed.DeviceVotes()}
	c.Device = engine.DeviceConfig{Key: l.section, Timeout: conf.DefaultDeviceTimeout, SyncTimeout: conf.DefaultDeviceSyncTimeout}
	if d.Model == conf.ModelNet {
		if l.servers[d.Net.Host] == nil {
			l.servers[d.Net.Host] = newWitness()
		}
		l.servers[d.Net.Host].attach(c)
		return
	}
	if l.disks[d.Disk.Path] == nil {
		l.disks[d.Disk.Path] = &memoryDisk{data: make([]byte, disk.Used(l.Count)*disk.BlockSize)}
	}
	shared := l.disks[d.Disk.Path]
	c.Device.Arbiter, err = file.New(file.Config{
		Core: core, Timeout: c.Device.Timeout, Checks: &heuristics.Runner{}, Clock: c.Clock, Log: c.Log,
		Open: func() (file.Store, error) { return shared, nil },
	})
	if err != nil {
		l.t.Error(err)
	}
}

// deviceChanges lists test cases for a change of the quorum device. Each case gives the device
// section of corosync.conf before and after the change, and the two sides of a network split.
// The change takes effect first on sides[1], which contains the node with the highest ID.
var deviceChanges = []struct {
	name, before, after string
	sides               []side
}{
	{"add a disk", "", diskSection("/a"), []side{{1, 2}, {3}}},
	{"add a server", "", serverSection("203.0.113.1"), []side{{1, 2}, {3}}},
	{"replace the disk", diskSection("/a"), diskSection("/b"), []side{{1}, {2}}},
	{"replace the server", serverSection("203.0.113.1"), serverSection("203.0.113.2"), []side{{1}, {2}}},
	{"remove the disk", diskSection("/a"), "", []side{{1}, {2, 3}}},
	{"replace two_node", "two_node: 1", serverSection("203.0.113.1"), []side{{1}, {2}}},
}

// This test checks that there is no split brain if a restart puts a new quorum device into effect on only one
// node. The test edits the device section of corosync.conf on all nodes, but does not reload. The node with the
// highest ID restarts and rejoins the cluster. A minute later, the network splits, and at most one side may have
// quorum. The control case reloads the configuration before the restart.
func TestNoSplitBrainAfterRestartWithNewQuorumDevice(t *testing.T) {
	tier.RequireFull(t)
	for _, c := range variants(deviceChanges...) {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, beforeReload bool) {
				count := len(c.sides[0]) + len(c.sides[1])
				l := newDeviceLab(t, count, c.before)
				l.edit(c.after)
				if !beforeReload {
					if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
						t.Fatalf("the scenario went wrong: %v", err)
					}
					time.Sleep(15 * time.Second)
				}
				l.Stop(messaging.NodeID(count))
				time.Sleep(15 * time.Second)
				l.Start(messaging.NodeID(count))
				l.AwaitWhole()
				time.Sleep(time.Minute)
				splitInto(l.Lab, c.sides...)
				requireOneQuorateSide(t, l.Lab, c.sides...)
			})
		})
	}
}

// This test checks that there is no split brain if a network split interrupts a reload that changes the quorum
// device. All nodes are present when the reload starts, and the node with the highest ID is the last to approve
// the reload. The network splits just before that node transmits its approval, so only that node's side commits
// the reload. At most one side may have quorum. In the control case, the network splits one second after the
// reload.
func TestNoSplitBrainAfterInterruptedReloadOfQuorumDevice(t *testing.T) {
	for _, c := range variants(deviceChanges...) {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, duringReload bool) {
				count := len(c.sides[0]) + len(c.sides[1])
				l := newDeviceLab(t, count, c.before)
				l.lastVoter = messaging.NodeID(count)
				l.edit(c.after)
				split := func() { splitInto(l.Lab, c.sides...) }
				if duringReload {
					l.onCommit.Store(&split)
				}
				_, err := l.Nodes[1].Bus.Reload(t.Context())
				t.Logf("the reload on node 1 returned: %v", err)
				if err != nil && !duringReload || l.onCommit.Load() != nil {
					t.Fatal("the scenario went wrong: no node has committed the reload")
				}
				if !duringReload {
					time.Sleep(time.Second)
					split()
				}
				requireOneQuorateSide(t, l.Lab, c.sides...)
			})
		})
	}
}

// This test checks that there is no split brain if only some nodes restart with a changed
// quorum device. The test edits the device section of corosync.conf, restarts the nodes on one
// side of a network split, and requires that at most one side has quorum.
//
// Each node normally records on disk which quorum device the cluster has adopted. The test has
// two cases:
//
//   - In the control case, the nodes have that record. The network splits first, and
//     then the nodes restart.
//   - In the fault case, the records are deleted, as if the machines had been replaced.
//     The nodes restart and rejoin the whole cluster, and then the network splits.
func TestNoSplitBrainWhenOneSideChangesQuorumDevice(t *testing.T) {
	for _, c := range variants(deviceChanges...) {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, isReplaced bool) {
				l := newDeviceLab(t, len(c.sides[0])+len(c.sides[1]), c.before)
				l.edit(c.after)
				if isReplaced {
					l.mu.Lock()
					clear(l.agreed)
					l.mu.Unlock()
				} else {
					splitInto(l.Lab, c.sides...)
				}
				for _, id := range c.sides[1] {
					l.Stop(id)
					time.Sleep(15 * time.Second)
					l.Start(id)
					time.Sleep(15 * time.Second)
				}
				splitInto(l.Lab, c.sides...)
				requireOneQuorateSide(t, l.Lab, c.sides...)
			})
		})
	}
}

// This test checks that one node can keep quorum alone once both nodes of a cluster have switched to a new
// arbitration server. The nodes switch through either a reload or a restart. Node 1 then stops. Node 2 must be
// quorate, and must be quorate again after node 2 itself has restarted.
func TestLoneNodeKeepsQuorumWithNewQuorumDevice(t *testing.T) {
	withControl(t, func(t *testing.T, byRestart bool) {
		l := newDeviceLab(t, 2, serverSection("203.0.113.1"))
		l.edit(serverSection("203.0.113.2"))
		if byRestart {
			l.StopAll()
			l.StartAll()
		} else if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(15 * time.Second)
		l.Stop(1)
		time.Sleep(15 * time.Second)
		if !isQuorate(t, l.Lab, 2) {
			t.Error("the survivor has no quorum")
		}
		l.Stop(2)
		l.Start(2)
		time.Sleep(15 * time.Second)
		if !isQuorate(t, l.Lab, 2) {
			t.Error("the survivor has no quorum after its restart")
		}
	})
}

// This test checks that the cmap key quorum.cancel_wait_for_all lets a node use a new arbitration server while its peer
// is absent. Both nodes stop, the server in corosync.conf is changed, and only node 2 starts. Node 2 must not have
// quorum, because node 1 might still use the old server. The administrator then sets the key to assert that node 1 is
// down, and node 2 must become quorate.
func TestAdministratorCanActivateNewQuorumDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newDeviceLab(t, 2, serverSection("203.0.113.1"))
		l.StopAll()
		l.edit(serverSection("203.0.113.2"))
		l.Start(2)
		time.Sleep(time.Minute)
		if isQuorate(t, l.Lab, 2) {
			t.Fatal("the node has quorum although its peer may use the former server")
		}
		cancel := messaging.CmapEntry{Key: "quorum.cancel_wait_for_all", Type: "u8", Value: "1"}
		if err := l.Nodes[2].Bus.SetCmap(t.Context(), cancel); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if !isQuorate(t, l.Lab, 2) {
			t.Error("the node still has no quorum")
		}
	})
}
