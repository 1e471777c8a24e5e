// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// A lockManager imitates dlm_controld on one node, which has lost its peer on another node.
type lockManager struct {
	*cluster
	client, target *simNode
	failedIn       uint64
	token          step.Token
}

func newLockManager(t *testing.T, config string) *lockManager {
	t.Helper()
	c := newCluster(t, 2500, 3, config)
	c.bootIDs = true
	for i := range c.nodes {
		c.boot(i)
	}
	c.awaitRecovery(time.Minute)
	return &lockManager{cluster: c, client: c.nodes[(c.dc().i+1)%3], target: c.nodes[(c.dc().i+2)%3], token: 7000}
}

// lose crashes the target, and returns when the ring has noticed.
func (m *lockManager) lose() {
	before := m.ring
	m.crash(m.target.i)
	m.waitFor("a new ring", time.Minute, func() bool { return m.ring > before })
	m.failedIn = m.ring
}

func (m *lockManager) ask(timeout time.Duration) {
	m.token++
	m.noteFencingCause(m.target.name)
	m.client.handleEvent(step.FenceFailed{
		Token: m.token, Node: m.target.id, Action: "reboot", Timeout: timeout, Ring: m.ring, FailedIn: m.failedIn,
	})
}

func (m *lockManager) isAnswered() bool {
	_, ok := m.client.replies[m.token]
	return ok
}

func (m *lockManager) wantSuccess(limit time.Duration, fencings int) {
	m.t.Helper()
	m.waitFor("the answer", limit, m.isAnswered)
	if err := m.client.replies[m.token]; err != nil {
		m.fatalf("the lock manager is told: %v", err)
	}
	m.wantFencings(m.target.name, fencings)
	m.runFor(2 * time.Minute)
	m.wantFencings(m.target.name, fencings)
}

func (m *lockManager) wantFailure(limit time.Duration) {
	m.t.Helper()
	m.waitFor("the answer", limit, m.isAnswered)
	if err := m.client.replies[m.token]; !errors.Is(err, crmd.ErrFencing) {
		m.fatalf("the lock manager is told %v, want a failed fencing", err)
	}
}

const kickTimeout = 5 * time.Minute

func TestLockManagerSharesTheClustersFencing(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"reboot", "off"}) {
		for _, delay := range variants(t, []time.Duration{0, 300 * time.Millisecond, 10 * time.Second, 2 * time.Minute}) {
			for _, reboots := range variants(t, []bool{false, true}) {
				m := newLockManager(t, fencedConfig())
				m.setClusterOption("stonith-action", action)
				m.reboots = reboots
				m.lose()
				m.runFor(delay)
				m.client.handleEvent(step.ClearFencing{Token: 1, Node: "*"})
				m.ask(kickTimeout)
				m.wantSuccess(3*time.Second, 1)
			}
		}
	}
}

func TestLockManagerAcceptsAResultThatArrivesAfterTheReboot(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.reboots, m.fenceAnswerDelay = true, 15*time.Second
	m.lose()
	m.ask(kickTimeout)
	m.runFor(14 * time.Second)
	if m.isAnswered() {
		m.fatalf("the lock manager was answered before the device")
	}
	m.wantSuccess(5*time.Second, 1)
}

func TestFencingOfAnEarlierIncarnationDoesNotSatisfyTheLockManager(t *testing.T) {
	parallel(t)
	for title, fail := range namedVariants(t, map[string]func(*lockManager){
		"the node is lost again":     (*lockManager).lose,
		"only the lock manager dies": func(m *lockManager) { m.failedIn = m.ring },
		"the node is lost and returns unfenced": func(m *lockManager) {
			m.lose()
			m.boot(m.target.i)
			m.runFor(20 * time.Second)
		},
		"the controller has not seen the loss yet": func(m *lockManager) { m.ring++; m.failedIn = m.ring },
	}) {
		t.Run(title, func(t *testing.T) {
			m := newLockManager(t, fencedConfig())
			m.lose()
			m.runFor(10 * time.Second)
			m.wantFencings(m.target.name, 1)
			m.boot(m.target.i)
			m.runFor(time.Minute)
			m.fenceOK = func(string) bool { return false }
			fail(m)
			m.ask(0)
			m.wantFailure(time.Second)
			m.ask(kickTimeout)
			m.wantFailure(kickTimeout + 2*time.Second)
		})
	}
}

func TestLockManagerWaitsUntilTheControllerHasSeenItsRing(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.lose()
	m.runFor(10 * time.Second)
	m.ring += 2 // The node has returned and failed again, but the controller still believes that it is fenced.
	m.failedIn = m.ring
	m.ask(10 * time.Second)
	m.wantFailure(12 * time.Second)
}

func TestNodeWhoseLockManagerDiedIsFencedOnce(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.reboots, m.failedIn = true, m.ring
	m.ask(kickTimeout)
	m.wantSuccess(10*time.Second, 1)
}

func TestNodeThatRebootedUnfencedGetsTimeToRejoinTheLockManager(t *testing.T) {
	parallel(t)
	for _, hangsUp := range []bool{false, true} {
		m := newLockManager(t, fencedConfig())
		m.setClusterOption("maintenance-mode", "true")
		m.lose()
		m.boot(m.target.i)
		m.runFor(5 * time.Second)
		m.ask(kickTimeout)
		m.runFor(50 * time.Second)
		m.wantFencings(m.target.name, 0)
		if !hangsUp {
			m.wantSuccess(20*time.Second, 1)
			continue
		}
		m.client.handleEvent(step.Abandon{Token: m.token})
		m.runFor(2 * kickTimeout)
		m.wantFencings(m.target.name, 0)
	}
}

func TestLockManagerWithoutDevicesWaitsForTheAdministrator(t *testing.T) {
	parallel(t)
	m := newLockManager(t, unfencedConfig())
	m.lose()
	m.ask(time.Minute)
	m.wantFailure(62 * time.Second)
	m.ask(kickTimeout)
	m.runFor(2 * time.Minute)
	if m.isAnswered() {
		m.fatalf("the lock manager is told %v before its timeout", m.client.replies[m.token])
	}
	m.dc().handleEvent(step.ConfirmFenced{Token: 1, Node: m.target.name})
	m.wantSuccess(2*time.Second, 0)
}

func TestLockManagerWithoutQuorumFencesNobody(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.fenceOK = func(target string) bool { return target == m.target.name }
	m.split(map[int]int{m.client.i: 1})
	m.runFor(2 * time.Second)
	m.failedIn = m.ring
	m.ask(time.Minute)
	m.wantFailure(62 * time.Second)
	m.wantFencings(m.target.name, 0)
}

func TestLockManagerSurvivesTheLossOfTheDC(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.target = m.dc()
	m.lose()
	m.ask(kickTimeout)
	m.wantSuccess(20*time.Second, 1)

	m = newLockManager(t, fencedConfig())
	m.failedIn, m.fenceAnswerDelay = m.ring, 3*time.Second
	m.ask(kickTimeout)
	m.killCRM(m.dc().i, time.Second)
	m.waitFor("the answer", 2*time.Minute, m.isAnswered)
	if err := m.client.replies[m.token]; err != nil || m.target.up {
		m.fatalf("the lock manager is told %v, and the target is up = %t", err, m.target.up)
	}
}

// A stopped node counts as fenced on a device's word alone, because it runs no resources. Its kernel might still write.
func TestFalseFencingOfAStoppedNodeDoesNotSatisfyTheLockManager(t *testing.T) {
	parallel(t)
	m := newLockManager(t, fencedConfig())
	m.devicesLie = true
	m.target.shutDown()
	m.waitFor("shutdown", time.Minute, m.target.hasLeft)
	m.runFor(10 * time.Second)
	m.failedIn = m.ring
	m.ask(kickTimeout)
	m.wantFailure(kickTimeout + 2*time.Second)
	m.lose()
	m.runFor(time.Second)
	m.ask(0)
	m.wantFailure(time.Second)
}

func TestUnfencingEndsTheProofForTheLockManager(t *testing.T) {
	parallel(t)
	m := newLockManager(t, withStorageFencing(fencedConfig()))
	m.lose()
	m.ask(kickTimeout)
	m.wantSuccess(10*time.Second, 1)
	m.client.handleEvent(step.FenceFailed{Token: 1, Node: m.target.id, Action: "on"})
	if err := m.client.replies[1]; !errors.Is(err, crmd.ErrInvalid) {
		m.fatalf("an unfencing on behalf of a lock manager returns %v", err)
	}
	m.boot(m.target.i)
	m.runFor(time.Minute)
	m.failedIn = m.ring
	m.ask(0)
	m.wantFailure(time.Second)
}
