// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// The DC needs several CIB writes to record the loss of a node. This test checks that the node's resources are
// recovered even if any one of those writes fails.
func TestFailoverToleratesAnyFailedCIBWrite(t *testing.T) {
	parallel(t)
	for _, config := range variants(t, []string{unfencedConfig(), fencedConfig()}) {
		for skipped := range variantsBelow(t, 6) {
			nth := skipped + 1
			c := formedCluster(t, 1200+uint64(nth), config)
			lost := int(c.runningOn("r0")[4] - '1')
			writes := 0
			c.dropWrite = func(n *simNode, _ cib.Request) bool {
				if n.core.dc != nil && n.i != lost {
					writes++
				}
				return writes == nth && n.core.dc != nil
			}
			c.crash(lost)
			c.waitFor("failover", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		}
	}
}

// This test checks that the DC does not wait forever for one of its writes to appear in the CIB. Each write
// returns a CIB version, and the DC waits until its copy of the CIB has that version. If the CIB is replaced after
// the write, for example in a merge, the copy might never reach that version.
func TestDCDoesNotWaitForeverForCIBVersion(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1210, withFastMonitors(unfencedConfig()))
	c.dc().handleEvent(step.WriteDone{Token: 1 << 40, Version: cib.Version{Epoch: 1 << 30}})
	c.crashResource("r0")
	c.waitFor("recovery", 15*time.Second, func() bool { return c.isIdle() && c.allRunning() })
}

// This test checks that a failed join is retried once a second, and not in a busy loop. The join fails because the
// joining node cannot write its operation history to the CIB.
func TestFailedJoinIsRetriedOncePerSecond(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1220, unfencedConfig())
	n := c.nodes[(c.dc().i+1)%3]
	refuse, confirms := true, 0
	c.dropWrite = func(w *simNode, _ cib.Request) bool { return refuse && w == n }
	c.dropMessage = func(from, to *simNode, m *wire.Message) bool {
		if m.JoinConfirm != nil && from == to {
			confirms++
		}
		return false
	}
	c.crash(n.i)
	c.runFor(3 * time.Second)
	c.boot(n.i)
	c.runFor(20 * time.Second)
	if confirms < 10 || confirms > 50 {
		c.fatalf("%d confirmations in 20 s", confirms)
	}
	refuse = false
	c.waitFor("rest", 10*time.Second, func() bool { return c.isIdle() && c.allJoined() })
	c.checkHistoriesMatchCIB()
}

// A node needs several CIB writes to rejoin after a shutdown. It must rejoin no matter which of those writes fails.
func TestNodeRejoinsDespiteAnyRefusedCIBWrite(t *testing.T) {
	parallel(t)
	for skipped := range variantsBelow(t, 16) {
		nth := skipped + 1
		c := formedCluster(t, 1230+uint64(nth), unfencedConfig())
		n := c.nodes[(c.dc().i+1)%3]
		n.shutDown()
		c.waitFor("drain", 5*time.Second, n.hasLeft)
		c.runFor(time.Second)
		writes := 0
		c.dropWrite = func(*simNode, cib.Request) bool {
			writes++
			return writes == nth
		}
		c.crash(n.i)
		c.runFor(2 * time.Second)
		c.boot(n.i)
		c.waitFor("rest", 30*time.Second, func() bool { return n.crm && c.isIdle() && c.allJoined() && c.allRunning() })
		c.runFor(5 * time.Second)
		c.waitFor("rest again", 5*time.Second, c.isIdle)
		c.checkMemberStates()
		c.checkHistoriesMatchCIB()
	}
}

// Deleting a rebooted node's transient attributes takes several CIB writes. The attributes must be deleted no matter
// which of those writes fails.
func TestAttributesAreDeletedDespiteRefusedCIBWrite(t *testing.T) {
	parallel(t)
	for skipped := range variantsBelow(t, 12) {
		nth := skipped + 1
		for _, back := range variants(t, []time.Duration{1200 * time.Millisecond, 6 * time.Second}) {
			c := formedCluster(t, 1290+uint64(nth), unfencedConfig())
			n := c.nodes[(c.dc().i+1)%3]
			c.dc().write(0, func(o *simNode) (cib.Version, error) {
				return o.attr(cib.AttrUpdate{Node: n.name, Name: "standby", Value: "on"})
			})
			c.runFor(5 * time.Second)
			writes := 0
			c.dropWrite = func(*simNode, cib.Request) bool {
				writes++
				return writes == nth
			}
			c.crash(n.i)
			c.runFor(back)
			c.boot(n.i)
			c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allJoined() && c.allRunning() })
			if is := c.dc().core.view.Seen.Attr(n.core.view.UUID(), "standby"); is != "" {
				c.fatalf("%s has booted, and has standby=%s from its previous boot", n.name, is)
			}
		}
	}
}

// Forming a cluster takes several CIB writes. The cluster must form no matter which of those writes fails.
func TestClusterFormsDespiteAnyRefusedCIBWrite(t *testing.T) {
	parallel(t)
	for skipped := range variantsBelow(t, 30) {
		nth := skipped + 1
		c := newCluster(t, 1250+uint64(nth), 3, unfencedConfig())
		writes := 0
		c.dropWrite = func(*simNode, cib.Request) bool {
			writes++
			return writes == nth
		}
		for i := range c.nodes {
			c.boot(i)
		}
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allJoined() && c.allRunning() })
		c.runFor(5 * time.Second)
		c.waitFor("rest again", 5*time.Second, c.isIdle)
		c.checkMemberStates()
		c.checkHistoriesMatchCIB()
	}
}

// This test checks that the DC keeps trying to delete a removed node from the CIB if the CIB refuses the first
// attempts.
func TestNodeRemovalIsRetriedAfterAFailedWrite(t *testing.T) {
	parallel(t)
	for _, entry := range []string{"/nodes/node", "/status/node_state"} {
		c := formedCluster(t, 2440, unfencedConfig())
		n := c.nodes[(c.dc().i+1)%3]
		c.crash(n.i)
		c.waitFor("failover", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		refused := 0
		c.dropWrite = func(_ *simNode, req cib.Request) bool {
			if !strings.Contains(req.XPath, entry+"[@uname=") || refused == 3 {
				return false
			}
			refused++
			return true
		}
		c.dc().handleEvent(step.RemoveNode{Token: 7777, Node: n.name})
		c.runFor(20 * time.Second)
		for _, tag := range []string{"node", "node_state"} {
			if document.ByID(c.dc().root, tag, n.core.view.UUID()) != nil || refused != 3 {
				c.fatalf("the %s of %s is still there after %d refusals", tag, n.name, refused)
			}
		}
	}
}
