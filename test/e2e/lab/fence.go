// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Fence is the lab's power switch, which the agent fence_lab controls. It records each
// request, so that tests can compare what the cluster reports with what really happened.
type Fence struct {
	lab  *Lab
	dir  string // the directory that is shared with the nodes
	quit chan struct{}
	done chan struct{}

	mu       sync.Mutex
	refuse   bool             // guarded by mu
	lie      bool             // guarded by mu
	delay    time.Duration    // guarded by mu
	records  []Fencing        // guarded by mu
	powerOff func(*Node)      // guarded by mu
	isOn     func(*Node) bool // guarded by mu
}

// A Fencing records one request to power off a node, and its outcome.
type Fencing struct {
	Node      string
	Asked     time.Time
	Off       time.Time // when the node was powered off; zero if the request was refused
	Confirmed time.Time // when the agent was sent the confirmation
	Refused   bool
}

const fencePoll = 10 * time.Millisecond

func newFence(l *Lab) (*Fence, error) {
	f := &Fence{lab: l, dir: filepath.Join(l.dir, "fence"), quit: make(chan struct{}), done: make(chan struct{})}
	f.powerOff, f.isOn = (*Node).Kill, (*Node).Running
	nodes := filepath.Join(f.dir, "nodes")
	if err := os.MkdirAll(nodes, 0o755); err != nil {
		return nil, fmt.Errorf("lab: %w", err)
	}
	for i := range l.opt.Nodes {
		if err := os.WriteFile(filepath.Join(nodes, fmt.Sprintf("node%d", i+1)), nil, 0o644); err != nil {
			return nil, fmt.Errorf("lab: %w", err)
		}
	}
	go f.serve()
	return f, nil
}

// Refuse makes the simulated power switch reject power-off requests, or accept them again.
func (f *Fence) Refuse(yes bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refuse = yes
}

// Lie controls whether the simulated power switch falsely reports success. If the argument is true, the simulated power
// switch confirms each fencing request without powering the target off. The target keeps running, as it would with
// fabric fencing.
func (f *Fence) Lie(yes bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lie = yes
}

// Delay sets how long the simulated power switch waits between powering a node off and
// confirming the fencing.
func (f *Fence) Delay(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.delay = d
}

// SetPowerOff makes the switch call powerOff instead of [Node.Kill]. The switch
// confirms the fencing after powerOff has returned.
func (f *Fence) SetPowerOff(powerOff func(*Node)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.powerOff = powerOff
}

// SetStatus makes the switch answer status queries with isOn instead of [Node.Running]. The function may block, to
// delay the answer.
func (f *Fence) SetStatus(isOn func(*Node) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isOn = isOn
}

// SharedDir returns the directory that every node has mounted at /run/lab.
func (l *Lab) SharedDir() string { return l.fence.dir }

// Records returns the power-off requests that the switch has received, in order.
func (f *Fence) Records() []Fencing {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.records)
}

// Hung returns the number of power-off requests that were made through a fence device that hangs on
// purpose.
func (f *Fence) Hung() int { return len(f.hung()) }

func (f *Fence) hung() []string {
	files, _ := filepath.Glob(filepath.Join(f.dir, "hung.*")) // the pattern is valid
	return files
}

func (f *Fence) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refuse, f.lie, f.delay, f.records = false, false, 0, nil
	for _, file := range f.hung() {
		_ = os.Remove(file)
	}
}

func (f *Fence) stop() {
	close(f.quit)
	<-f.done
}

func (f *Fence) serve() {
	defer close(f.done)
	tick := time.NewTicker(fencePoll)
	defer tick.Stop()
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		select {
		case <-f.quit:
			return
		case <-tick.C:
		}
		asks, _ := filepath.Glob(filepath.Join(f.dir, "*.ask"))
		for _, ask := range asks {
			if os.Remove(ask) == nil {
				wg.Go(func() { f.handleRequest(strings.TrimSuffix(ask, ".ask")) })
			}
		}
	}
}

// handleRequest executes a request. A request is a file named VERB.NODE.UNIQUE, and
// the reply is a file with the same name plus the suffix .yes or .no.
func (f *Fence) handleRequest(request string) {
	asked := time.Now()
	parts := strings.SplitN(filepath.Base(request), ".", 3)
	reply := func(word string) { _ = os.WriteFile(request+"."+word, nil, 0o644) }
	n := f.lab.ByName(parts[1])
	switch {
	case len(parts) < 3 || n == nil:
		reply("no")
	case parts[0] == "status":
		f.mu.Lock()
		isOn := f.isOn
		f.mu.Unlock()
		reply(map[bool]string{true: "yes", false: "no"}[isOn(n)])
	default:
		f.off(n, asked, reply)
	}
}

func (f *Fence) off(n *Node, asked time.Time, reply func(string)) {
	f.mu.Lock()
	refuse, lie, delay, powerOff := f.refuse, f.lie, f.delay, f.powerOff
	i := len(f.records)
	f.records = append(f.records, Fencing{Node: n.Name, Asked: asked, Refused: refuse})
	f.mu.Unlock()
	if refuse {
		reply("no")
		return
	}
	if !lie {
		powerOff(n)
	}
	off := time.Now()
	if delay > 0 {
		select {
		case <-f.quit:
			return
		case <-time.After(delay):
		}
	}
	f.mu.Lock()
	if i < len(f.records) { // the record is gone if the lab was reset in the meantime
		f.records[i].Off, f.records[i].Confirmed = off, time.Now()
	}
	f.mu.Unlock()
	reply("yes")
}
