// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vm

import (
	"encoding/json"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/test/internal/vm/wire"
)

// A Lab is a set of guests with their network and power switch.
type Lab struct {
	Nodes []*Node

	snapshot *Snapshot
	workers  sync.WaitGroup // the goroutines that serve the guests' devices
	closed   atomic.Bool
	onFence  atomic.Pointer[func(*Node)]

	mu     sync.Mutex
	events []Event // guarded by mu
}

// An Event records that something other than the test took a guest down.
type Event struct {
	Node  string
	Cause Cause
}

// A Cause says what took a guest down.
type Cause string

// These are the causes of an Event.
const (
	Fenced   Cause = "power switch" // a guest ran fence_vm to switch it off or to reboot it
	Watchdog Cause = "watchdog"     // its hardware watchdog expired
	Self     Cause = "itself"       // its kernel reset it or switched it off
)

// Events returns the events so far, in order.
func (l *Lab) Events() []Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.events)
}

func (l *Lab) record(n *Node, cause Cause) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = append(l.events, Event{n.Name, cause})
}

// BeforeFencing sets a function that the power switch calls before it switches a guest off. The guest keeps its power,
// and the fence agent waits, until the function returns.
func (l *Lab) BeforeFencing(f func(target *Node)) { l.onFence.Store(&f) }

// Node returns the guest with the given name, or nil if there is none.
func (l *Lab) Node(name string) *Node {
	if i := slices.IndexFunc(l.Nodes, func(n *Node) bool { return n.Name == name }); i >= 0 {
		return l.Nodes[i]
	}
	return nil
}

// Close switches all guests off and deletes their disks.
func (l *Lab) Close() error {
	l.closed.Store(true)
	for _, n := range l.Nodes {
		n.CutPower()
	}
	l.workers.Wait()
	return os.RemoveAll(l.snapshot.path("running"))
}

// servePowerSwitch answers the requests of one guest's fence_vm until that guest goes down.
func (l *Lab) servePowerSwitch(port io.ReadWriter) {
	for requests := json.NewDecoder(port); ; {
		var request wire.Switch
		if requests.Decode(&request) != nil {
			return
		}
		result := l.switchPower(request.Action, l.Node(request.Node))
		result.ID = request.ID
		if json.NewEncoder(port).Encode(result) != nil {
			return
		}
	}
}

func (l *Lab) switchPower(action string, target *Node) (result wire.Result) {
	const failed, isOff = 1, 2 // the exit codes of fence agents
	switch {
	case action == "list" || action == "monitor":
		for _, n := range l.Nodes {
			result.Stdout += n.Name + "\n"
		}
	case target == nil:
		return wire.Result{Code: failed, Stderr: "the lab has no such node\n"}
	case action == "status":
		if !target.Running() {
			result.Code = isOff
		}
	case action == "on" || action == "off" || action == "reboot":
		if action != "on" {
			if f := l.onFence.Load(); f != nil {
				(*f)(target)
			}
			l.record(target, Fenced)
			target.stop()
		}
		if action != "off" && !target.unplugged.Load() {
			if err := target.start(); err != nil {
				return wire.Result{Code: failed, Stderr: err.Error()}
			}
		}
	default:
		return wire.Result{Code: failed, Stderr: "the power switch has no action " + action + "\n"}
	}
	return result
}
