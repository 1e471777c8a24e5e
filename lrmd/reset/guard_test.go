// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
)

// A machine is a simulated node. It uses a file as its SBD disk and only records how it
// would have been reset.
type machine struct {
	*Guard
	t     *testing.T
	tree  paths.Tree
	boot  clock.Clock
	stop  func()
	timer *time.Timer
	ended atomic.Value
	// moreDisks is appended to SBD_DEVICE.
	moreDisks string
	inService bool
}

func onMachine(t *testing.T, test func(m *machine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &machine{t: t, tree: paths.Tree{Root: t.TempDir()}, boot: clock.Runtime()}
		m.timer = time.AfterFunc(time.Hour, func() { m.ended.CompareAndSwap(nil, "watchdog") })
		m.must(os.Mkdir(m.tree.Abs("/run"), 0o700), os.WriteFile(m.disk(), make([]byte, 1<<20), 0o600),
			disks.Create(m.disk(), sbd.DefaultTimeouts(), false), m.start())
		defer func() { m.stop() }()
		test(m)
	})
}

func (m *machine) disk() string { return m.tree.Abs("/disk") }

func (m *machine) must(errs ...error) {
	m.t.Helper()
	if err := errors.Join(errs...); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) start() error {
	return m.startWith(sbd.Variables{"SBD_DEVICE": m.disk() + m.moreDisks, "SBD_OPTS": "-n one"})
}

func (m *machine) startWith(v sbd.Variables) error {
	m.Guard = &Guard{
		Paths: m.tree, Clock: m.boot, Log: slog.New(slog.DiscardHandler),
		Watchdog: func(timeout time.Duration) (string, error) {
			if m.timer.Stop(); timeout > 0 {
				m.timer.Reset(timeout)
			}
			return "timer", nil
		},
		InService: func() bool { return m.inService },
		End: func(pill sbd.Message) error {
			m.ended.CompareAndSwap(nil, pill.String())
			return nil
		},
	}
	stop, err := m.Watch(m.t.Context(), v, func(string) {})
	if err == nil {
		m.stop = stop
	}
	return err
}

// The advance method moves the fake clock forward by d, and then checks whether and how the machine was reset. The
// functions in the last argument, if any, simulate the controller. They are called twice per simulated second.
func (m *machine) advance(d time.Duration, ended any, controller ...func()) {
	m.t.Helper()
	for range d / (500 * time.Millisecond) {
		for _, f := range controller {
			f()
		}
		<-time.After(500 * time.Millisecond)
	}
	if synctest.Wait(); m.ended.Load() != ended {
		m.t.Fatalf("ended by %v, want %v", m.ended.Load(), ended)
	}
}

func (m *machine) vouch() { m.Vouch(lrmd.Standing{Sound: true}) }
func (m *machine) feed()  { m.Feed(4 * time.Second) }

func TestWatchdogStaysArmedUntilControllerLeavesCluster(t *testing.T) {
	for left, ended := range map[bool]any{true: nil, false: "watchdog"} {
		onMachine(t, func(m *machine) {
			m.vouch()
			m.Vouch(lrmd.Standing{Left: left})
			m.stop()
			m.advance(5*time.Second, ended)
		})
	}
}

func TestRestartedExecutorActsOnPendingPoisonPill(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.vouch()
		m.stop()
		sent := make(chan error, 1)
		go func() {
			sent <- disks.Send(m.t.Context(), clock.Runtime(), sbd.Settings{Devices: []string{m.disk()}}, "one", sbd.Off)
		}()
		m.advance(time.Second, nil)
		m.must(m.start())
		m.advance(time.Second, "off")
		m.must(<-sent)
	})
}

func TestExecutorRestartDoesNotPostponeWatchdogReset(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.advance(20*time.Second, nil, m.feed)
		m.Feed(0)
		m.advance(20*time.Second, nil)
		m.feed()
		m.advance(2*time.Second, nil)
		m.stop()
		m.must(m.start())
		m.advance(2*time.Second, "watchdog")
	})
}

func TestOnlyAHealthyNodeSurvivesDiskLoss(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.must(os.Remove(m.disk()))
		m.advance(20*time.Second, nil, m.feed, m.vouch)
		m.advance(5*time.Second, "reset", func() { m.Feed(time.Minute) })
	})
}

func TestWatchdogStaysDisarmedWhenDisksAreMissing(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.stop()
		m.must(os.Remove(m.disk()))
		if err := m.start(); err == nil || !strings.Contains(err.Error(), "/disk: no such file") {
			t.Error(err)
		}
		m.advance(10*time.Second, nil)
	})
}

// This test checks that a restarted executor remembers which disks might still hold a stale poison pill. The
// executor must ignore the stale pill, but act on a new one.
func TestRestartedExecutorDistinguishesOldAndNewPoisonPills(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.stop()
		late, away := m.tree.Abs("/late"), m.tree.Abs("/away")
		poison := func() error {
			return disks.Send(m.t.Context(), clock.Runtime(), sbd.Settings{Devices: []string{late}}, "one", sbd.Off)
		}
		m.moreDisks = ";" + late
		m.must(os.WriteFile(late, make([]byte, 1<<20), 0o600), disks.Create(late, sbd.DefaultTimeouts(), false))
		m.must(disks.Allocate(m.t.Context(), clock.Runtime(), late, "one"), poison(), os.Rename(late, away), m.start())
		m.vouch()
		m.stop()
		m.must(m.start(), os.Rename(away, late))
		m.advance(30*time.Second, nil)

		// By now, the executor has seen that the node's slot on this disk is empty. Any later poison pill in that
		// slot must be new, so the next executor acts on the pill.
		m.stop()
		sent := make(chan error, 1)
		go func() { sent <- poison() }()
		m.advance(time.Second, nil)
		m.must(m.start())
		m.advance(time.Second, "off")
		m.must(<-sent)
	})
}

func TestMachineIsResetIfPowerOffHangs(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.vouch()
		m.mu.Lock()
		end := m.End
		m.End = func(pill sbd.Message) error {
			if pill != sbd.Off {
				return end(pill)
			}
			m.timer.Stop() // The kernel stops the watchdog, and the machine keeps running.
			return nil
		}
		m.mu.Unlock()
		sent := make(chan error, 1)
		go func() {
			sent <- disks.Send(m.t.Context(), clock.Runtime(), sbd.Settings{Devices: []string{m.disk()}}, "one", sbd.Off)
		}()
		m.advance(3*time.Second, nil)
		m.must(<-sent)
		m.advance(0, "reset")
	})
}
