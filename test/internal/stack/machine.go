// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// restartDelay is how long the service manager waits before it restarts a daemon.
const restartDelay = 100 * time.Millisecond

// hangLimit returns how long a daemon may hang before the service manager kills it. The
// values match the shipped systemd units.
func (d daemon) hangLimit() time.Duration {
	switch d {
	case messagingDaemon:
		return 30 * time.Second
	case controllerDaemon:
		return 20 * time.Second
	}
	return 15 * time.Second
}

// A machine is a cluster node, a remote node or a guest node. It also holds the state that survives
// daemon restarts, such as disks and running services.
type machine struct {
	w    *world
	name string
	id   messaging.NodeID // 0 for remote nodes and guests
	cpus int

	configured      bool // the ring's configuration lists the node
	on              bool
	boots           int
	bootedAt        time.Duration
	skew            time.Duration // the offset of the machine's wall clock
	side            int           // the side of a partition that the machine is on; 0 is the main network
	receivesPackets bool          // the machine is cut off but still receives packets
	sbdLostUntil    time.Duration // until when the machine cannot reach the SBD disk
	arbiterCutUntil time.Duration // until when the machine cannot reach the arbitration server
	frozen          int

	enabled  bool // the service manager keeps the daemons running
	stopping bool
	stopped  func()                 // runs when an orderly stop of the stack is complete
	plans    int                    // counts the scheduled restarts; only the latest takes effect
	absent   [daemons]time.Duration // the earliest time at which each daemon can start
	looping  [daemons]crashLoop
	procs    [daemons]*process

	bus        *bus
	cib        *cibServer
	executor   *executor
	controller *controller
	guard      *sbdGuard   // nil without SBD
	remote     *remoteSide // nil for cluster nodes

	disk        cibDisk
	snapshot    cibSnapshot
	journal     journalFile
	storedHolds holdStore
	memory      []byte     // the roll call's memory, which survives a controller restart but not a reboot
	lease       step.Lease // the watchdog lease, which survives a controller restart but not a reboot
	// startStateDoneAt is the ID of the last boot in which the start state was applied.
	startStateDoneAt string
	controllerBoot   string      // the ID of the last boot in which a controller was started
	watchdog         int         // how often the watchdog was fed or disarmed
	agents           []*agentRun // the running agents, including those whose executor has died
	services         map[string]*service
	holds            map[string]bool // the remote connections and fence devices that were started here
	fencingStatus    fencingStatus
	storage          storageStatus
}

// A crashLoop describes a daemon that crashes repeatedly. The daemon is killed a fixed time after each start, and
// then stays down for a fixed time.
type crashLoop struct{ until, lives, down time.Duration }

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func (m *machine) wall() time.Time { return epoch.Add(m.w.now + m.skew) }

// bootID returns the kernel's ID of the current boot.
func (m *machine) bootID() string { return fmt.Sprintf("%s-boot-%d", m.name, m.boots) }

// untilPowerLoss returns a wrapper that calls the function f. Once the machine has lost power, the wrapper does
// nothing, even after the next boot.
func (m *machine) untilPowerLoss(f func()) func() {
	boots := m.boots
	return func() {
		if m.on && m.boots == boots {
			f()
		}
	}
}

func (m *machine) powerOn() {
	if m.on || !m.hasPower() || m.remote != nil && !m.remote.canBoot() {
		return
	}
	m.w.logf(m, "boots")
	m.on, m.bootedAt = true, m.w.now
	m.boots++
	m.lease, m.memory, m.storedHolds = step.Lease{}, nil, holdStore{}
	m.services, m.holds = map[string]*service{}, map[string]bool{}
	m.journal, m.snapshot, m.agents = journalFile{clock: &m.w.clock}, cibSnapshot{}, nil
	if m.w.cfg.hasSBD() && m.remote == nil {
		m.guard = &sbdGuard{m: m}
	}
	m.w.onBoot(m)
	m.startStack()
}

// powerOff stops the machine at once.
func (m *machine) powerOff(why string) {
	if !m.on {
		return
	}
	m.w.logf(m, "goes down: %s", why)
	m.w.onPowerLoss(m, why)
	m.on, m.enabled, m.stopping, m.frozen = false, false, false, 0
	m.absent, m.looping = [daemons]time.Duration{}, [daemons]crashLoop{}
	m.services = nil
	for _, p := range m.procs {
		p.exit()
	}
	if m.remote != nil {
		m.remote.wentDown()
	}
	for _, guest := range m.w.remotes {
		if guest.remote.host == m {
			guest.powerOff("its host went down")
		}
	}
	m.finishStop()
}

// reset restarts the machine, as a fence device or a watchdog does.
func (m *machine) reset(why string) {
	m.powerOff(why)
	m.bootLater()
}

// bootLater powers the machine on after the configured boot time, unless the machine is unplugged when that time has
// passed.
func (m *machine) bootLater() {
	m.w.afterFault(m.w.cfg.bootTime+m.w.randomBetween(0, time.Second), func() {
		if !m.fencingStatus.unplugged {
			m.powerOn()
		}
	})
}

// startStack starts the daemons, each after its own random delay.
func (m *machine) startStack() {
	if !m.on || m.enabled || m.remote == nil && !m.configured {
		return
	}
	m.noteStackStart()
	m.enabled = true
	for d := range daemons {
		if m.remote == nil || d == executorDaemon {
			m.startLater(d, m.w.randomBetween(0, m.w.cfg.startSpread))
		}
	}
}

func (m *machine) startLater(d daemon, delay time.Duration) {
	m.w.after(delay, m.untilPowerLoss(func() {
		switch {
		case !m.enabled || m.stopping || m.procs[d].alive():
		case m.frozen > 0 || m.absent[d] > m.w.now:
			m.startLater(d, max(m.absent[d]-m.w.now, time.Second))
		case m.guard.delays(d):
			m.startLater(d, sbdPoll)
		default:
			m.start(d)
		}
	}))
}

func (m *machine) start(d daemon) {
	m.w.logf(m, "%v starts", d)
	p := &process{w: m.w, m: m}
	m.procs[d] = p
	switch d {
	case messagingDaemon:
		m.bus = startBus(p)
	case cibDaemon:
		m.cib = startCIB(p)
	case executorDaemon:
		m.executor = startExecutor(p)
		if m.guard != nil {
			m.guard.watch(m.executor)
		}
	case controllerDaemon:
		m.controller = startController(p)
	}
	if loop := m.looping[d]; loop.until > m.w.now {
		p.after(loop.lives, func() {
			m.absent[d] = max(m.absent[d], m.w.now+loop.down)
			if d == messagingDaemon {
				// The node loses quorum in the crash, so it has a valid reason to stop services. Record that reason
				// now, because the crash loop can continue after later scenario steps have begun.
				m.w.noCauseToStop = false
			}
			m.kill(d)
		})
	}
}

// kill ends a daemon without warning. The service manager restarts it, unless the stack is
// being stopped.
func (m *machine) kill(d daemon) {
	if !m.procs[d].alive() {
		return
	}
	m.w.logf(m, "%v is killed", d)
	m.w.noteFencingCause(m, d.String()+" died")
	m.procs[d].exit()
	m.startLater(d, restartDelay+m.w.randomBetween(10*time.Millisecond, 100*time.Millisecond))
	// A shutdown normally waits for the controller to exit. If the controller was killed during a shutdown, stop
	// the remaining daemons now. Do the same on a remote node, which has only one daemon.
	if m.stopping && (d == controllerDaemon || m.remote != nil) {
		m.stopDaemons()
	}
}

// pause keeps a daemon from running for a time.
func (m *machine) pause(d daemon, lasts time.Duration) {
	p := m.procs[d]
	if !p.alive() {
		return
	}
	m.w.noteFencingCause(m, d.String()+" hung")
	p.paused++
	m.w.network.updateRings()
	m.w.afterFault(lasts, func() {
		p.resume()
		m.w.network.updateRings()
	})
}

// stopStack moves the resources off the node, stops the daemons in order, and then calls the function "done".
func (m *machine) stopStack(done func()) {
	m.stopped = done
	switch {
	case m.stopping:
	case !m.enabled:
		m.finishStop()
	case m.remote != nil:
		m.remote.shutDown()
	case m.procs[controllerDaemon].alive() && m.controller.core != nil:
		m.stopping = true
		m.controller.shutDown()
	default:
		m.stopDaemons()
	}
}

// stopDaemons stops the remaining daemons after the controller has exited.
func (m *machine) stopDaemons() {
	m.enabled, m.stopping = false, true
	m.procs[controllerDaemon].exit()
	rest := m.untilPowerLoss(func() {
		if m.procs[cibDaemon].alive() {
			m.cib.close()
		}
		m.w.after(20*time.Millisecond, m.untilPowerLoss(func() {
			for _, p := range m.procs {
				p.exit()
			}
			m.w.logf(m, "the stack has stopped")
			m.stopping = false
			m.finishStop()
		}))
	})
	if m.procs[executorDaemon].running() {
		m.executor.close(rest)
		return
	}
	rest()
}

func (m *machine) finishStop() {
	if done := m.stopped; done != nil {
		m.stopped = nil
		done()
	}
}

// allDaemonsRunning reports whether all daemons of the machine are running.
func (m *machine) allDaemonsRunning() bool {
	for d := range daemons {
		expected := m.remote == nil || d == executorDaemon
		if expected && (!m.procs[d].running() || m.looping[d].until > m.w.now) {
			return false
		}
	}
	return true
}

// feedWatchdog pings the machine's watchdog. The watchdog resets the machine unless the next ping arrives within
// the timeout. A timeout of 0 disarms the watchdog.
func (m *machine) feedWatchdog(timeout time.Duration) {
	m.watchdog++
	m.fencingStatus.armed = timeout != 0
	if timeout == 0 {
		return
	}
	if b := m.bus; b.isWorking() && b.quorate() && m.w.now >= m.fencingStatus.mergedAt+maxJoinTime {
		// By now, the node has had enough time to join the cluster and to record its watchdog in the CIB.
		m.fencingStatus.armedWithQuorum = true
	}
	if m.isHealthy() {
		m.fencingStatus.leftUnarmed = false
	}
	fed := m.watchdog
	m.w.after(timeout, m.untilPowerLoss(func() {
		if m.watchdog == fed {
			m.expireWatchdog()
		}
	}))
}

func (m *machine) expireWatchdog() {
	m.w.checkReset(m)
	m.w.record.noteFenced(m)
	m.reset("its watchdog expired")
}

func (w *world) addNode() *machine {
	id := messaging.NodeID(len(w.nodes) + 1) //nolint:gosec // at most 6
	m := &machine{w: w, name: fmt.Sprintf("node%d", id), id: id, cpus: 4, configured: true}
	if m.name == w.cfg.line.text("small", "") {
		m.cpus = 1
	}
	if int(id) <= w.cfg.nodes {
		m.disk.terms = w.cfg.initialTerms(m.name)
	}
	w.nodes, w.machines = append(w.nodes, m), append(w.machines, m)
	return m
}

func (w *world) addRemote(name, container string) {
	m := &machine{w: w, name: name, cpus: 1}
	m.remote = &remoteSide{m: m, container: container}
	w.remotes, w.machines = append(w.remotes, m), append(w.machines, m)
}

// restorePower restores the power of a machine and starts its stack.
func (m *machine) restorePower() {
	m.fencingStatus.unplugged = false
	m.powerOn()
	m.startStack()
}
