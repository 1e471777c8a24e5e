// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// isolate cuts the target off from the other nodes, and returns when the ring has noticed.
func (m *lockManager) isolate() {
	before := m.ring
	m.split(map[int]int{m.target.i: 1})
	m.waitFor("a new ring", time.Minute, func() bool { return m.ring > before })
	m.failedIn = m.ring
}

// bootWithoutController boots the target, and starts only its messaging daemon.
func (m *lockManager) bootWithoutController() {
	n := m.target
	n.up, n.gen, n.lrm = true, n.gen+1, newSimLRM(n)
	n.unusedGen = n.gen
	m.membership()
}

func (m *lockManager) wantRefusedWatchdog() {
	m.t.Helper()
	m.wantFailure(kickTimeout + 2*time.Second)
	if err := m.client.replies[m.token]; !strings.Contains(err.Error(), "stonith_admin --confirm") {
		m.fatalf("the error %q names no remedy", err)
	}
}

func TestLockManagerAcceptsTheWatchdogOfANodeWithAController(t *testing.T) {
	parallel(t)
	m := newLockManager(t, watchdogConfig())
	m.target.shutDown()
	m.waitFor("shutdown", time.Minute, m.target.hasLeft)
	m.runFor(10 * time.Second)
	m.target.startCRM()
	m.runFor(time.Minute)
	m.isolate()
	m.after(20*time.Second, func() { m.crash(m.target.i) }) // The node is not idle, because it has lockspaces.
	m.ask(kickTimeout)
	m.wantSuccess(time.Minute, 0)
}

func TestLockManagerDistrustsTheWatchdogOfABootWithoutController(t *testing.T) {
	parallel(t)
	m := newLockManager(t, watchdogConfig())
	m.lose()
	m.runFor(time.Minute)
	m.bootWithoutController()
	m.runFor(time.Minute)
	m.isolate()
	m.ask(kickTimeout)
	m.wantRefusedWatchdog()
	m.ask(0)
	m.wantFailure(time.Second)

	m.crash(m.target.i)
	m.ask(kickTimeout)
	m.dc().handleEvent(step.ConfirmFenced{Token: 1, Node: m.target.name})
	m.wantSuccess(2*time.Second, 0)
}

func TestSlowResultOfAnEarlierFencingDoesNotSatisfyTheLockManager(t *testing.T) {
	parallel(t)
	for title, boot := range namedVariants(t, map[string]func(*lockManager){
		"without a controller": (*lockManager).bootWithoutController,
		"with a controller":    func(m *lockManager) { m.boot(m.target.i) },
	}) {
		t.Run(title, func(t *testing.T) {
			m := newLockManager(t, fencedConfig())
			m.fenceAnswerDelay = 20 * time.Second
			m.lose()
			m.waitFor("the device", time.Minute, func() bool { return m.fenced[m.target.name] == 1 })
			m.fenceAnswerDelay = 0
			m.runFor(3 * time.Second)
			boot(m)
			m.runFor(14 * time.Second)
			m.isolate()
			m.ask(kickTimeout)
			m.waitFor("the answer", time.Minute, m.isAnswered)
			if err := m.client.replies[m.token]; err != nil || m.target.up {
				m.fatalf("the lock manager is told %v, and the second boot is up = %t", err, m.target.up)
			}
		})
	}
}
