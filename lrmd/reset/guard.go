// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
)

const (
	// stateFile exists while the cluster relies on this node to monitor its SBD slots. The file is kept outside
	// the socket directory, because that directory is writable by users other than root.
	stateFile = "/run/quorate-sbd.json"
	// diskStartTimeout is how long the executor waits for the SBD disks at startup. The timeouts that are stored
	// in the disks' headers are added to this value. The value matches the default of the sbd daemon, and allows
	// for a slow iSCSI login.
	diskStartTimeout = 2 * time.Minute
	// maxRequestWait is how long a slow watchdog driver may hold up a request from the controller. After that time, the
	// controller has stopped waiting for the answer. The executor therefore refuses late health reports and late
	// requests to feed the watchdog. Two kinds of request are accepted even when late: a request to disarm the
	// watchdog, and a report that the node has left the cluster.
	maxRequestWait = time.Second
)

var errSlowDriver = fmt.Errorf("the watchdog driver is slow: %w", context.DeadlineExceeded)

// A savedState is the state that a restarted executor takes over from its predecessor.
type savedState struct {
	Settings sbd.Settings
	Timeouts sbd.Timeouts
	ByQuorum time.Duration // watchdog timeout requested by the controller
	// The Unchecked field lists the disks on which the SBD watcher has not yet seen this node's slot empty. A poison
	// pill on such a disk might be left over from before this boot.
	Unchecked []string `json:",omitempty"`
}

// A refusal records that the watchdog device has rejected a timeout. The record applies only while the device stays
// armed with another timeout. It contains the controller's requested timeout and the resulting error.
type refusal struct {
	timeout time.Duration
	err     error
}

// A Guard monitors a node's SBD disks and feeds the node's watchdog. The watchdog has two users: the SBD watcher,
// which monitors the disks, and the controller. A Guard is safe for concurrent use.
type Guard struct {
	Paths paths.Tree
	Clock clock.Clock // all executors must use the same time origin until the next reboot
	Log   *slog.Logger
	// The Watchdog function is normally [Watchdog.Feed], and the End function is normally [Watchdog.End].
	Watchdog func(timeout time.Duration) (string, error)
	End      func(sbd.Message) error
	// Close is normally [Watchdog.Close], and may be nil.
	Close func(left time.Duration) error
	// InService reports whether the node's controller has worked with an earlier executor, so that resources may be
	// running. It may be nil.
	InService func() bool

	mu           sync.Mutex
	claims       claims        // guarded by mu
	refusal      refusal       // guarded by mu
	deadline     time.Duration // guarded by mu; when the watchdog is due, or 0
	lastDeadline time.Duration // guarded by mu; the deadline of the last successful feed
	name         string        // guarded by mu; name of the watchdog
	watcher      *sbd.Watcher  // guarded by mu; nil unless disks are being monitored
	settings     sbd.Settings  // guarded by mu
	reliedOn     bool          // guarded by mu; stateFile exists
	hasArmed     bool          // guarded by mu; the SBD watcher has fed the watchdog
	unchecked    []string      // guarded by mu; the unchecked disks that stateFile lists
	loggedFaults string        // guarded by mu; the faults that were last logged
	loggedSlot   string        // guarded by mu; the slot name in the last logged mismatch
	// loggedUnsaved is guarded by mu. It is set once a failure to create stateFile has been logged.
	loggedUnsaved bool
	resetTimer    clock.Timer // guarded by mu; see [Guard.scheduleResetLocked]
	powerOffLimit clock.Timer // guarded by mu; see [Guard.limitPowerOffLocked]

	slotsMu    sync.Mutex   // locked before mu
	savedSlots watchedSlots // guarded by slotsMu; the contents of slotsFile

	published published
}

// Feed feeds the watchdog on behalf of the controller and returns the watchdog's name. A
// timeout of 0 means that the controller no longer needs the watchdog.
func (g *Guard) Feed(timeout time.Duration) (string, error) {
	arrived, isLate := g.lockForRequest()
	defer g.mu.Unlock()
	if isLate && timeout != 0 {
		return g.name, errSlowDriver
	}
	was := g.claims[controllerUser]
	if g.refusal.err != nil && g.refusal.timeout == timeout {
		// Do not try the rejected timeout again, because each attempt briefly disarms the device.
		return g.name, g.keepTimeoutLocked(was.timeout, arrived)
	}
	g.refusal = refusal{}
	err := g.feedLocked(controllerUser, timeout, arrived)
	if errors.Is(err, errBadTimeout) && was.timeout > 0 && timeout != was.timeout {
		g.refusal = refusal{timeout, err}
		return g.name, g.keepTimeoutLocked(was.timeout, arrived)
	}
	if err != nil && timeout != was.timeout {
		// The controller's attempt to change its timeout has failed. Remove the controller's deadline, so that the SBD
		// watcher can still use the watchdog. If a feed fails with an unchanged timeout, the controller's deadline must
		// stay, because the other nodes already rely on it.
		g.claims[controllerUser] = claim{}
	}
	if errors.Is(err, syscall.EBUSY) && disks.DaemonPID(g.Paths) != 0 {
		err = errors.New("the sbd daemon is using the watchdog: unset stonith-watchdog-timeout, " +
			"or move SBD_DEVICE from sbd's configuration file to /etc/default/quorate")
	}
	if g.watcher != nil && g.hasArmed && g.claims[controllerUser].timeout != was.timeout {
		err = errors.Join(err, g.saveLocked())
	}
	return g.name, err
}

// keepTimeoutLocked answers a request for a timeout that the device has rejected. It feeds the watchdog with the controller's
// previous timeout, if there was one, because absent nodes may still rely on the watchdog.
func (g *Guard) keepTimeoutLocked(previous, now time.Duration) error {
	rejection := g.refusal.err
	if previous == 0 {
		return rejection
	}
	return errors.Join(rejection, g.feedLocked(controllerUser, previous, now))
}

// lockForRequest locks mu to handle a request from the controller. It returns the time from
// which to count the request's watchdog timeout, and whether the request waited for the lock
// for longer than maxRequestWait.
//
// Normally the timeout is counted from the arrival of the request, not from the moment when
// the lock was acquired. The wait for the lock can be long, because mu is held during calls to
// the watchdog driver. That wait must not postpone a reset, because the other nodes do not
// allow extra time for a slow driver.
//
// If the request waited for longer than maxRequestWait, the method returns the current time instead of the arrival
// time. The watchdog's deadline might have been renewed during the wait, and the old arrival time would move that
// deadline backward. The caller must not treat such a late request as proof that the node is healthy.
func (g *Guard) lockForRequest() (arrived time.Duration, isLate bool) {
	arrived = g.Clock.Now()
	g.mu.Lock()
	if now := g.Clock.Now(); now > arrived+maxRequestWait {
		return now, true
	}
	return arrived, false
}

// feedLocked renews the deadline of one of the watchdog's two users, the controller and the SBD watcher. It then feeds
// the watchdog device. The feed is skipped if it would postpone the reset beyond the other user's deadline.
func (g *Guard) feedLocked(who int, timeout, now time.Duration) error {
	defer g.recordDeadlineLocked()
	g.claims[who] = claim{timeout, now + timeout}
	timeout, ok := g.claims.timeoutToFeed(now)
	if !ok {
		return nil
	}
	err := g.feedDeviceLocked(timeout, now)
	asked, forSBD := g.claims[controllerUser].timeout, g.claims[sbdUser].timeout
	if errors.Is(err, errBadTimeout) && asked > 0 && forSBD > 0 {
		// The device has rejected the timeout and is now disarmed. Arm it again with the SBD
		// watcher's timeout, because the other nodes still rely on SBD to fence this node.
		g.claims[controllerUser], g.refusal = claim{}, refusal{asked, err}
		err = errors.Join(err, g.feedDeviceLocked(forSBD, now))
	}
	return err
}

// feedDeviceLocked feeds the watchdog device. If the device fails while it is armed, a timer in the executor acts as
// the watchdog until the watchdog is disarmed. The timer is needed because the other nodes do not know of the failure
// yet, and still expect this node to reset if the feeding stops.
func (g *Guard) feedDeviceLocked(timeout, now time.Duration) (err error) {
	g.name, err = g.Watchdog(timeout)
	switch {
	// If the device has rejected the timeout, the device is now disarmed.
	case timeout == 0 || errors.Is(err, errBadTimeout):
		g.deadline = 0
	case err == nil:
		g.deadline, g.lastDeadline = now+timeout, now+timeout
	case g.deadline > 0:
		g.deadline = now + timeout
	}
	g.scheduleResetLocked()
	g.published.setFeed(timeout, err)
	return err
}

// Vouch records the controller's report on the node's health. It returns the name of the program that monitors
// this node's SBD slots, or "" if the cluster cannot rely on any such program. If the slot that this Guard
// monitors differs from the slot in the report, Vouch returns [lrmd.WrongSlot] instead of a name.
func (g *Guard) Vouch(s lrmd.Standing) (watcher string, err error) {
	watcher, err = g.applyReport(s)
	if watcher == "lrmd" && !s.Left {
		g.recordSlots()
	}
	return watcher, err
}

func (g *Guard) applyReport(s lrmd.Standing) (watcher string, err error) {
	arrived, isLate := g.lockForRequest()
	defer g.mu.Unlock()
	switch {
	case isLate && !s.Left:
		return "", errSlowDriver
	case g.watcher == nil && disks.DaemonPID(g.Paths) != 0:
		return "sbd", nil
	case g.watcher == nil:
		return "", nil
	case s.Left:
		err = g.leaveLocked(s.Detached)
	case !g.hasArmed:
		_ = g.applyLocked(arrived, s.Sound) // [Guard.step] logs the error.
		return lrmd.WrongSlot, nil          // SBD cannot fence the node yet. This answer makes the controller ask again.
	case !g.reliedOn:
		// The file exists only if the node last left the cluster with active resources.
		_ = os.Remove(g.Paths.Abs(detachedFile))
		if !g.becomeReliableLocked() {
			return "", g.applyLocked(arrived, s.Sound)
		}
	}
	feedErr := g.applyLocked(arrived, s.Sound && !isLate)
	if feedErr != nil && !s.Left && g.Clock.Now() > g.lastDeadline {
		// The watchdog has been failing for longer than its timeout, so tell the controller that this node has no
		// reliable SBD watcher. Do not return the error, because the controller ignores any answer that comes with an
		// error. [Guard.step] logs the error instead.
		return "", nil
	}
	return g.watcherOfLocked(s.Slot), errors.Join(err, feedErr)
}

// becomeReliableLocked saves the SBD watcher's state and reports whether that succeeded. If the state cannot be
// saved, the cluster must not rely on SBD to fence this node, because a restarted executor could not resume
// monitoring the disks.
func (g *Guard) becomeReliableLocked() bool {
	err := g.saveLocked()
	if err != nil && !g.loggedUnsaved {
		g.Log.Error("SBD cannot fence this node, because lrmd cannot save the state that it needs to resume monitoring the "+
			"disks after a restart", "error", err.Error())
	}
	g.loggedUnsaved = err != nil
	return err == nil
}

// watcherOfLocked returns "lrmd" if this Guard monitors the given SBD slot, and [lrmd.WrongSlot] otherwise.
// The check matters because a poison pill in an unmonitored slot would count as delivered while the node
// keeps running. An empty slot name is accepted, because a node that is leaving does not send one.
func (g *Guard) watcherOfLocked(slot string) string {
	if slot == "" || strings.EqualFold(slot, g.settings.Node) {
		g.loggedSlot = ""
		return "lrmd"
	}
	if slot != g.loggedSlot {
		g.loggedSlot = slot
		g.Log.Error("SBD cannot fence this node, because the node watches one slot and the fence devices write to another",
			"watched", g.settings.Node, "written", slot,
			"remedy", `set SBD_OPTS="-n NAME" in /etc/default/quorate and restart the stack, or correct pcmk_host_map`)
	}
	return lrmd.WrongSlot
}

func (g *Guard) saveLocked() error {
	g.unchecked = g.watcher.Unchecked()
	text, _ := json.Marshal(savedState{ // cannot fail for strings and numbers
		Settings:  g.settings,
		Timeouts:  g.watcher.Timeouts(),
		ByQuorum:  g.claims[controllerUser].timeout,
		Unchecked: g.unchecked,
	})
	err := atomicfile.WriteFile(g.Paths.Abs(stateFile), text, 0o600)
	g.reliedOn = g.reliedOn || err == nil
	return err
}

// Watch starts monitoring the SBD disks that are configured in v, if there are any. It blocks until the node is
// allowed to run resources. In the meantime, it periodically calls the waiting function with a description of what
// the node is waiting for. If the node is already in service, Watch neither fails nor blocks because of new
// settings.
//
// Watch also enforces the watchdog deadline of the previous executor, even if there are no disks.
//
// The returned function stops the monitoring. The watchdog then stays armed, unless the
// controller has left the cluster.
func (g *Guard) Watch(ctx context.Context, v sbd.Variables, waiting func(string)) (stop func(), err error) {
	exit := g.inheritDeadline()
	unwatch, err := g.watchDisks(ctx, v, waiting)
	if err != nil {
		exit()
		return func() {}, err
	}
	g.vacateFormerSlots(ctx)
	return func() {
		unwatch()
		exit()
	}, nil
}

func (g *Guard) watchDisks(ctx context.Context, v sbd.Variables, waiting func(string)) (stop func(), err error) {
	isAdding := len(v.Devices()) > 0 && g.isAddingSBD()
	s, err := g.createWatcher(v, isAdding)
	if err != nil && isAdding {
		g.Log.Error("SBD cannot fence this node; correct the settings and restart lrmd", "error", err.Error())
		return func() {}, nil
	}
	if err != nil || len(s.Devices) == 0 {
		return func() {}, err
	}
	// If the previous executor crashed, it has not freed this node's slots. Nobody would read a poison pill in those
	// slots.
	g.vacateIfDetached(ctx, s)
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	turns, tick := disks.Poll(running, g.Clock, s.Devices, s.Node), g.Clock.NewTimer(sbd.Tick)
	var wg sync.WaitGroup
	stop = func() {
		cancel()
		wg.Wait()
		tick.Stop()
		g.release()
		g.vacateIfDetached(context.WithoutCancel(ctx), s)
	}
	for began, ready := g.Clock.Now(), isAdding; !ready; {
		if err = g.step(ctx, turns, tick); err == nil {
			ready, err = g.checkStartup(began, waiting)
		}
		if !ready && ctx.Err() == nil && g.isAddingSBD() {
			break // The controller was too slow to answer at first.
		}
		if err != nil {
			stop()
			return nil, fmt.Errorf("watch SBD_DEVICE: %w", err)
		}
	}
	g.Log.Info("monitoring the SBD disks", "devices", s.Devices, "slot", s.Node)
	wg.Go(func() {
		for running.Err() == nil {
			_ = g.step(running, turns, tick) // errors are logged, and the next step retries
		}
	})
	return stop, nil
}

// createWatcher creates the SBD watcher from the variables in v. There is one exception. After a restart of the
// executor, the cluster may still rely on the previous watcher. The new watcher then uses the previous watcher's saved
// settings instead of v. If isAdding is true, SBD_DELAY_START is ignored, because the node is not starting.
func (g *Guard) createWatcher(v sbd.Variables, isAdding bool) (sbd.Settings, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var d savedState
	text, err := os.ReadFile(g.Paths.Abs(stateFile))
	switch {
	case err == nil:
		g.reliedOn, err = true, json.Unmarshal(text, &d)
	case !errors.Is(err, fs.ErrNotExist) && len(v.Devices()) > 0:
	case len(v.Devices()) == 0:
		return d.Settings, nil
	case disks.DaemonPID(g.Paths) != 0:
		g.Log.Warn("not monitoring the SBD disks because the sbd daemon is still running and monitors them",
			"remedy", "systemctl restart corosync")
		return d.Settings, nil
	default:
		host, _ := os.Hostname() // the Settings function rejects an empty name
		if d.Settings, err = v.Settings(host); isAdding {
			d.Settings.Delay = 0
		}
	}
	if err != nil {
		return d.Settings, fmt.Errorf("SBD settings: %w", err)
	}
	for _, line := range v.Idle() {
		g.Log.Warn("an SBD setting has no effect", "setting", line)
	}
	g.settings, g.watcher = d.Settings, sbd.NewWatcher(d.Settings, g.Clock.Now())
	g.published.setDevices(d.Settings.Devices)
	if g.reliedOn {
		g.hasArmed = true
		g.watcher.Resume(d.Timeouts)
		g.watcher.SetUnchecked(d.Unchecked)
		g.unchecked = d.Unchecked
		// Restore the watchdog timeouts, but keep the recorded deadlines. Computing new deadlines would let a restart
		// of the executor postpone a reset. If the previous executor did not record a deadline, that deadline stays
		// zero and counts as expired.
		g.claims[sbdUser].timeout = d.Timeouts.Watchdog
		if g.deadline == 0 {
			g.claims[controllerUser].timeout = d.ByQuorum
		}
	}
	return d.Settings, nil
}

func (g *Guard) checkStartup(began time.Duration, waiting func(string)) (bool, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now, t := g.Clock.Now(), g.watcher.Timeouts()
	switch faults := g.watcher.Faults(now); {
	case g.claims[sbdUser].timeout > 0:
		waiting("watching the SBD disks")
		return true, nil
	case faults == nil:
		waiting("waiting for the SBD disks and SBD_DELAY_START")
	case errors.Is(faults, sbd.ErrUnclean), now > began+diskStartTimeout+t.Allocate+t.MsgWait+g.watcher.Delay():
		return false, faults
	default:
		waiting("waiting for " + faults.Error())
	}
	return false, nil
}

// step waits for the result of a disk read or for a timer tick, and acts on that event.
func (g *Guard) step(ctx context.Context, turns <-chan disks.Turn, tick clock.ChanTimer) error {
	var read *disks.Turn
	select {
	case <-ctx.Done():
		return ctx.Err()
	case t := <-turns:
		read = &t
	case <-tick.C():
		tick.Reset(sbd.Tick)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if read != nil {
		read.Then(g.watcher.Read(read.Reading), g.watcher.Pause())
		g.published.setReading(read.Reading, g.watcher.Pause())
	}
	err := g.applyLocked(g.Clock.Now(), false)
	if g.reliedOn && !slices.Equal(g.unchecked, g.watcher.Unchecked()) {
		err = errors.Join(err, g.saveLocked())
	}
	if faults := errors.Join(err, g.watcher.Faults(g.Clock.Now())); faults == nil && g.loggedFaults != "" {
		g.loggedFaults = ""
		g.Log.Info("all sbd disks are usable")
	} else if faults != nil && faults.Error() != g.loggedFaults {
		g.loggedFaults = faults.Error()
		g.Log.Warn("some sbd disks are unusable", "why", g.loggedFaults)
	}
	return err
}

// applyLocked asks the SBD watcher what to do, and then feeds the watchdog or self-fences the machine accordingly.
// The first argument is the time at which the watchdog timeout begins. When handling a health report, pass the
// time that [Guard.lockForRequest] returned.
func (g *Guard) applyLocked(now time.Duration, healthy bool) error {
	switch o := g.watcher.Order(now, healthy); {
	case o.End.Pill():
		g.Log.Error("self-fencing this machine now", "how", o.End.String(), "why", o.Why)
		if o.End == sbd.Off {
			g.limitPowerOffLocked(now)
		}
		return g.End(o.End)
	case o.Feed > 0:
		err := g.feedLocked(sbdUser, o.Feed, now)
		g.hasArmed = g.hasArmed || err == nil
		return err
	}
	return nil
}

func (g *Guard) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watcher = nil
	g.published.setDevices(nil)
	if g.reliedOn {
		g.Log.Warn("stopping SBD monitoring while this node is still in the cluster; the watchdog will reset the node unless lrmd restarts",
			"within", g.claims[sbdUser].timeout)
	} else if g.name != "" || g.deadline > 0 {
		g.disarmForSBDLocked()
	}
}

// disarmForSBDLocked removes the SBD watcher's deadline. That disarms the watchdog, unless the controller uses it
// too.
func (g *Guard) disarmForSBDLocked() {
	if err := g.feedLocked(sbdUser, 0, g.Clock.Now()); err != nil {
		g.Log.Error("cannot disarm the watchdog", "error", err.Error())
	}
}
