// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
)

var seeds = flag.Int("sbd.seeds", 900, "number of random runs")

const (
	second = time.Second
	sector = 512
)

// A simCluster simulates three nodes that share virtual disks. Each node has a watchdog.
type simCluster struct {
	*sim.World
	disks [][]byte
	nodes []*node
	// tamper injects a bug by altering the result of a disk read before a Watcher or Sender
	// sees it.
	tamper     func(r *Reading, sender bool)
	fenced     int
	violations []string
}

type node struct {
	*sim.Host
	w        *simCluster
	settings Settings
	paths    []diskPath
	watcher  *Watcher
	healthy  bool
	runs     bool // the node may be running resources
	ends     []string
	feeds    int
}

// A diskPath is a node's connection to a disk.
type diskPath struct {
	lost  bool
	delay time.Duration // maximum delay in each direction
}

func image(t Timeouts) []byte { return Header{Timeouts: t, Slots: 4, SectorSize: sector}.Image() }

func newSimCluster(seed uint64, disks int) *simCluster {
	w := &simCluster{World: sim.New(seed), tamper: func(*Reading, bool) {}}
	for range disks {
		w.disks = append(w.disks, image(DefaultTimeouts()))
	}
	for i := range 3 {
		n := &node{Host: sim.NewHost(w.World), w: w, paths: make([]diskPath, disks)}
		n.settings = Settings{Devices: []string{"/a", "/b", "/c"}[:disks], Node: fmt.Sprint("node", i), OnTimeout: Reset}
		n.SetClock(sim.Clock{Origin: w.Between(0, time.Hour), Drift: w.Rand().Int64N(20000) - 10000})
		w.nodes = append(w.nodes, n)
		n.boot()
	}
	w.advance(10 * second)
	return w
}

func (w *simCluster) advance(d time.Duration) { w.Run(w.Now()+d, func() bool { return false }) }

func (n *node) boot() {
	if !n.Up() {
		n.Start()
		n.watch(NewWatcher(n.settings, n.Now()))
	}
}

// restart simulates a restart of the daemon without a reboot.
func (n *node) restart() {
	next := NewWatcher(n.settings, n.Now())
	if n.runs {
		next.Resume(n.watcher.Timeouts())
		next.SetUnchecked(n.watcher.Unchecked())
	}
	n.watch(next)
}

func (n *node) selfFence(how string) {
	n.Crash()
	n.runs, n.ends = false, append(n.ends, how)
	n.feeds++
}

func (n *node) watch(watcher *Watcher) {
	n.watcher = watcher
	n.runDiskIO(false, watcher.Read, watcher.Pause, func() bool {
		if n.watcher != watcher {
			return false
		}
		if o := watcher.Order(n.Now(), n.healthy); o.End.Pill() {
			n.selfFence(o.End.String())
		} else if o.Feed > 0 {
			n.feed(o.Feed)
		}
		return n.Up()
	})
}

func (n *node) feed(timeout time.Duration) {
	n.runs = true
	n.feeds++
	feeds := n.feeds
	n.w.After(timeout, func() {
		if n.feeds == feeds {
			n.selfFence("watchdog")
		}
	})
}

// runDiskIO performs the disk I/O for a Watcher or Sender until step returns false. Once a write has been issued, it
// takes effect even if the node crashes while the write is in flight.
func (n *node) runDiskIO(sender bool, read func(Reading) *Write, pause func() time.Duration, step func() bool) {
	goes := true
	var tick func()
	tick = func() {
		if goes = goes && step(); goes {
			n.After(Tick, tick)
		}
	}
	tick()
	for i := range n.paths {
		var poll func()
		poll = func() {
			r := Reading{Disk: i, Began: n.Now(), Err: errors.New("input/output error")}
			n.io(i, func() { r.Table, r.Err = Parse(n.w.disks[i], sector) }, func() {
				if r.Ended = n.Now(); !goes {
					return
				}
				n.w.tamper(&r, sender)
				if write := read(r); write != nil {
					n.io(i, func() { copy(n.w.disks[i][write.Offset:], write.Data) }, func() { n.After(pause(), poll) })
				} else {
					n.After(pause(), poll)
				}
			})
		}
		poll()
	}
}

func (n *node) io(disk int, effect, then func()) {
	p := n.paths[disk]
	there, back := n.w.Between(0, p.delay+time.Millisecond), n.w.Between(0, p.delay+time.Millisecond)
	incarnation := len(n.ends)
	n.w.After(there, func() {
		if !p.lost {
			effect()
		}
		if len(n.ends) == incarnation {
			n.After(back, then)
		}
	})
}

// The send method sends an SBD message. If the message is a poison pill for a running node, the method also checks
// that the node has been reset by the time the sender reports success.
func (n *node) send(to *node, m Message, then func(error)) {
	s := NewSender(n.settings, to.settings.Node, m, n.w.Rand().Uint64(), n.Now())
	ran, incarnation := to.runs, len(to.ends)
	n.runDiskIO(true, s.Read, func() time.Duration { return Tick }, func() bool {
		done, err := s.Done(n.Now())
		if done && err == nil && m.Pill() && ran {
			if n.w.fenced++; len(to.ends) == incarnation {
				n.w.violations = append(n.w.violations, fmt.Sprintf("%v: %s is considered fenced but is still running", n.w.Now(), to.settings.Node))
			}
		}
		if done {
			then(err)
		}
		return !done
	})
}

func (w *simCluster) injectFault() {
	pick := w.Rand().IntN
	n, other, disk := w.nodes[pick(3)], w.nodes[pick(3)], pick(len(w.disks))
	lasts := w.Between(0, 20*second)
	switch kind := pick(14); kind {
	case 0, 1, 2:
		n.paths[disk] = diskPath{lost: kind == 0, delay: w.Between(0, 8*second)}
		w.After(lasts, func() { n.paths[disk] = diskPath{} })
	case 3:
		n.Pause()
		w.After(lasts/3, n.Resume)
	case 4:
		clear(w.disks[disk][pick(7)*sector:][:sector])
		w.After(lasts/3, func() { w.disks[disk] = image(DefaultTimeouts()) })
	case 5:
		n.Do(n.restart)
	case 6, 7, 8, 9:
		n.Do(func() { n.send(other, []Message{Test, Clear, Reset, Off}[kind-6], func(error) {}) })
	default:
		n.boot()
	}
}

func (w *simCluster) injectFaults() {
	for range 60 {
		w.injectFault()
		w.advance(w.Between(0, 3*second))
	}
}

func TestRunningNodeIsNeverConsideredFenced(t *testing.T) {
	fenced := 0
	for seed := range *seeds {
		w := newSimCluster(uint64(seed), 1+seed%3)
		w.injectFaults()
		for range 3 { // let the deliveries finish, and then let the nodes clear leftover poison pills
			w.advance(30 * second)
			for _, n := range w.nodes {
				n.boot()
			}
		}
		w.advance(20 * second)
		if fenced += w.fenced; len(w.violations) > 0 {
			t.Fatalf("seed %d: %v", seed, w.violations)
		}
		for _, n := range w.nodes {
			if !n.runs {
				t.Fatalf("seed %d: %s did not rejoin: %v", seed, n.settings.Node, n.watcher.Faults(n.Now()))
			}
		}
	}
	if t.Logf("%d running nodes were fenced", fenced); fenced < *seeds/4 {
		t.Error("too few nodes were fenced for the test to be meaningful")
	}
}

func TestSimulationDetectsInjectedBugs(t *testing.T) {
	for name, tamper := range map[string]func(r *Reading, sender bool){
		"a slow reading counts from its end": func(r *Reading, _ bool) { r.Began = r.Ended },
		"the sender waits only for the watchdog": func(r *Reading, sender bool) {
			if sender {
				r.Header.Watchdog, r.Header.MsgWait = 2*second, 5*second
			}
		},
		"the sender trusts its write": func(r *Reading, sender bool) {
			for i := 0; sender && i < len(r.Slots); i++ {
				r.Slots[i].Message, r.Slots[i].stamp = Reset, 1
			}
		},
	} {
		found := false
		for seed := 0; !found && seed < 20000; seed++ {
			w := newSimCluster(uint64(seed), 1+seed%3)
			w.tamper = tamper
			if w.injectFaults(); len(w.violations) > 0 {
				found = true
				t.Logf("%s: seed %d", name, seed)
			}
		}
		if !found {
			t.Errorf("the checker did not detect the injected bug: %s", name)
		}
	}
}
