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
	// dutyFile exists while the cluster relies on this node's mailboxes being watched. It is
	// not in the folder of the sockets, where users other than root may write.
	dutyFile = "/run/quorate-sbd.json"
	// diskPatience is how long a start waits for its disks, beyond what their timeouts ask for.
	diskPatience = 30 * time.Second
)

// A duty is what an executor that is restarted takes over from the one before it.
type duty struct {
	Settings sbd.Settings
	Timeouts sbd.Timeouts
	ByQuorum time.Duration // the timeout that the controller asked for
}

// A Guard feeds a node's watchdog, for the controller and for the SBD disks, which it
// watches. It is safe for concurrent use.
type Guard struct {
	Paths paths.Tree
	Clock clock.Clock
	Log   *slog.Logger
	// Watchdog is [Watchdog.Feed], and End is [Watchdog.End].
	Watchdog func(timeout time.Duration) (string, error)
	End      func(sbd.Message) error

	mu       sync.Mutex
	claims   claims       // guarded by mu
	name     string       // guarded by mu; of the watchdog
	watcher  *sbd.Watcher // guarded by mu; nil unless disks are watched
	settings sbd.Settings // guarded by mu
	onDuty   bool         // guarded by mu
	said     string       // guarded by mu; the faults that were last logged
}

// Feed feeds the watchdog for the controller and returns its name. A timeout of 0 ends that.
func (g *Guard) Feed(timeout time.Duration) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	was := g.claims[byQuorum]
	err := g.feedLocked(byQuorum, timeout, g.Clock.Now())
	if err != nil {
		g.claims[byQuorum] = claim{} // a timeout that the device refuses must not take it from the disks
	}
	if errors.Is(err, syscall.EBUSY) && g.sbdRuns() {
		err = errors.New("sbd holds the watchdog: unset stonith-watchdog-timeout, or move SBD_DEVICE to /etc/default/quorate")
	}
	if g.watcher != nil && g.claims[byQuorum].timeout != was.timeout {
		err = errors.Join(err, g.saveLocked())
	}
	return g.name, err
}

func (g *Guard) feedLocked(who int, timeout, now time.Duration) (err error) {
	g.claims[who] = claim{timeout, now + timeout}
	if timeout, ok := g.claims.feeding(now); ok {
		g.name, err = g.Watchdog(timeout)
	}
	return err
}

// Vouch takes in the controller's word, and returns the program that watches this node's
// mailboxes, or "".
func (g *Guard) Vouch(s lrmd.Standing) (watcher string, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.watcher == nil && g.sbdRuns():
		return "sbd", nil
	case g.watcher == nil:
		return "", nil
	case s.Left && g.onDuty:
		g.onDuty, err = false, os.Remove(g.Paths.Abs(dutyFile))
	case !s.Left && !g.onDuty:
		err = g.saveLocked()
	}
	return "lrmd", errors.Join(err, g.obeyLocked(s.Sound))
}

func (g *Guard) sbdRuns() bool {
	pid, _ := os.ReadFile(g.Paths.Abs("/run/sbd.pid")) // without it, the next file is missing too
	name, _ := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/comm")
	return string(name) == "sbd\n"
}

func (g *Guard) saveLocked() error {
	text, _ := json.Marshal(duty{g.settings, g.watcher.Timeouts(), g.claims[byQuorum].timeout}) // of strings and numbers
	err := atomicfile.WriteFile(g.Paths.Abs(dutyFile), text, 0o600)
	g.onDuty = g.onDuty || err == nil
	return err
}

// Watch begins to watch the disks that the variables name, if any, and returns once
// resources may run. Until then it keeps telling waiting why not. stop ends the watch; it
// leaves the watchdog armed unless the controller has left.
func (g *Guard) Watch(ctx context.Context, v sbd.Variables, waiting func(string)) (stop func(), err error) {
	s, err := g.prepare(v)
	if err != nil || len(s.Devices) == 0 {
		return func() {}, err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	turns, tick := disks.Poll(running, g.Clock, s.Devices, s.Node), g.Clock.NewTimer(sbd.Tick)
	var wg sync.WaitGroup
	stop = func() {
		cancel()
		wg.Wait()
		tick.Stop()
		g.release()
	}
	for began, ready := g.Clock.Now(), false; !ready; {
		if err = g.turn(ctx, turns, tick); err == nil {
			ready, err = g.ready(began, waiting)
		}
		if err != nil {
			stop()
			return nil, fmt.Errorf("watch SBD_DEVICE: %w", err)
		}
	}
	g.Log.Info("sbd disks are watched", "devices", s.Devices, "slot", s.Node)
	wg.Go(func() {
		for running.Err() == nil {
			_ = g.turn(running, turns, tick) // it is logged, and the next turn tries again
		}
	})
	return stop, nil
}

// prepare makes the watcher. A node that is in use keeps the settings that it started with.
func (g *Guard) prepare(v sbd.Variables) (sbd.Settings, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	var d duty
	text, err := os.ReadFile(g.Paths.Abs(dutyFile))
	switch {
	case err == nil:
		g.onDuty, err = true, json.Unmarshal(text, &d)
	case !errors.Is(err, fs.ErrNotExist) && len(v.Devices()) > 0:
	case len(v.Devices()) == 0:
		return d.Settings, nil
	case g.sbdRuns():
		g.Log.Warn("sbd still runs and keeps the disks", "remedy", "systemctl restart corosync")
		return d.Settings, nil
	default:
		host, _ := os.Hostname() // an empty name is refused
		d.Settings, err = v.Settings(host)
	}
	if err != nil {
		return d.Settings, fmt.Errorf("settings of SBD: %w", err)
	}
	for _, line := range v.Idle() {
		g.Log.Warn("a setting has no effect", "setting", line)
	}
	g.settings, g.watcher = d.Settings, sbd.NewWatcher(d.Settings, g.Clock.Now())
	if g.onDuty {
		g.watcher.Resume(d.Timeouts)
		// Both deadlines count as passed: a restart must not put either off.
		g.claims = claims{byQuorum: {timeout: d.ByQuorum}, byDisks: {timeout: d.Timeouts.Watchdog}}
	}
	return d.Settings, nil
}

func (g *Guard) ready(began time.Duration, waiting func(string)) (bool, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now, t := g.Clock.Now(), g.watcher.Timeouts()
	switch faults := g.watcher.Faults(now); {
	case g.claims[byDisks].timeout > 0:
		waiting("watching the SBD disks")
		return true, nil
	case faults == nil:
		waiting("waiting for the SBD disks and SBD_DELAY_START")
	case errors.Is(faults, sbd.ErrUnclean), now > began+diskPatience+t.Allocate+t.MsgWait+g.watcher.Delay():
		return false, faults
	default:
		waiting("waiting for " + faults.Error())
	}
	return false, nil
}

// turn waits for a reading or a tick, and acts on it.
func (g *Guard) turn(ctx context.Context, turns <-chan disks.Turn, tick clock.ChanTimer) error {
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
	}
	err := g.obeyLocked(false)
	if faults := errors.Join(err, g.watcher.Faults(g.Clock.Now())); faults == nil && g.said != "" {
		g.said = ""
		g.Log.Info("all sbd disks are usable")
	} else if faults != nil && faults.Error() != g.said {
		g.said = faults.Error()
		g.Log.Warn("not all sbd disks are usable", "why", g.said)
	}
	return err
}

func (g *Guard) obeyLocked(vouched bool) error {
	now := g.Clock.Now()
	switch o := g.watcher.Order(now, vouched); {
	case o.End.Pill():
		g.Log.Error("this machine ends now", "how", o.End.String(), "why", o.Why)
		return g.End(o.End)
	case o.Feed > 0:
		return g.feedLocked(byDisks, o.Feed, now)
	}
	return nil
}

func (g *Guard) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watcher = nil
	if g.onDuty {
		g.Log.Warn("the node has not left its cluster: the watchdog resets it unless lrmd is back", "within", g.claims[byDisks].timeout)
	} else if g.name != "" {
		if err := g.feedLocked(byDisks, 0, g.Clock.Now()); err != nil {
			g.Log.Error("the watchdog is not disarmed", "error", err.Error())
		}
	}
}
