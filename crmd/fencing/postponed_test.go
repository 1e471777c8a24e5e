// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// A twoSupplies value simulates a machine with two power supplies, and the coordinator that fences the machine.
// The first fencing level consists of the power strips "a" and "b". The second level is the device "ipmi".
type twoSupplies struct {
	t       *testing.T
	c       *Coordinator
	now     time.Duration
	isOff   map[string]bool // keyed by device
	runs    []Run           // the commands to run a device that have no result yet
	results []Event
}

var threeRunners = []Runner{{Name: "n2"}, {Name: "n3"}, {Name: "n4"}}

func newTwoSupplies(t *testing.T) *twoSupplies {
	return &twoSupplies{t: t, c: NewLog().Coordinator(ids("run")), isOff: map[string]bool{}}
}

func (s *twoSupplies) collect(out Output) {
	s.runs = append(s.runs, out.Runs...)
	s.results = append(s.results, slices.DeleteFunc(out.Events, func(e Event) bool { return e.State == StatePending })...)
}

func (s *twoSupplies) request(id, action, client, boot string) {
	req := Request{ID: id, Target: "n1", Action: action, Client: client, Origin: "n2", BootID: boot, Timeout: time.Minute}
	s.collect(s.c.Start(s.now, time.Time{}, req, [][]Device{{{ID: "a"}, {ID: "b"}}, {{ID: "ipmi"}}}, threeRunners))
}

// finish supplies a result for each device that an operation runs, until the operation runs no more devices. The
// function "answer" returns the result of each device.
func (s *twoSupplies) finish(op string, answer func(Run) Answer) {
	for s.answerNext(op, answer) {
	}
}

// answerNext answers the current run of an operation, and reports whether there was one.
func (s *twoSupplies) answerNext(op string, answer func(Run) Answer) bool {
	at := slices.IndexFunc(s.runs, func(r Run) bool { return r.Op == op })
	if at < 0 {
		return false
	}
	run := s.runs[at]
	s.runs = slices.Delete(s.runs, at, at+1)
	a := answer(run)
	if a.ID = run.ID; a.OK {
		s.isOff[run.Device.ID] = run.Action == "off"
	}
	s.t.Logf("%s: %s %s from %s: ok=%t", op, run.Action, run.Device.ID, run.Node, a.OK)
	s.now += time.Second
	s.collect(s.c.Answered(s.now, time.Time{}, a, threeRunners))
	return true
}

func succeeds(Run) Answer { return Answer{OK: true} }
func timesOut(Run) Answer { return Answer{Why: "no answer", Cause: TimedOut} }

// failsOn returns an answer function that fails the runs of one device.
func failsOn(device string) func(Run) Answer {
	return func(r Run) Answer { return Answer{OK: r.Device.ID != device, Why: "no route"} }
}

// This test checks that a postponed fencing level notices if one of its outlets was switched on again. The target
// has two power outlets, A and B. A client requests a power-off. Outlet A is switched off, but the device for
// outlet B times out, so the level is postponed. A client then requests a reboot, which switches outlet A on
// again. Finally, the cluster requests a fencing of the rebooted node, and this request can share the pending
// power-off. The cluster's request must succeed only if both outlets are off.
func TestPostponedPowerOffSucceedsOnlyIfBothOutletsAreStillOff(t *testing.T) {
	for name, isRebootedByClient := range map[string]bool{"control": false, "reboot by a client": true} {
		t.Run(name, func(t *testing.T) {
			s, target := newTwoSupplies(t), Target{BootID: "first"}
			s.c.Observe = func(string) Target { return target }
			s.request("off", "off", "stonith_admin", "first")
			s.answerNext("off", succeeds)
			s.answerNext("off", timesOut)
			if isRebootedByClient {
				s.request("reboot", "reboot", "stonith_admin", "first")
				s.finish("reboot", succeeds)
			}
			target = Target{BootID: "second", BootedAt: s.now} // In the control, the machine has rebooted by itself.
			s.answerNext("off", failsOn("ipmi"))
			s.request("cluster", "reboot", Controller+".2", "second")
			s.finish("off", failsOn("ipmi"))
			for _, e := range s.results {
				if e.ID == "cluster" && e.State == StateSuccess && !e.Back && (!s.isOff["a"] || !s.isOff["b"]) {
					t.Errorf("the boot %q counts as fenced, but the outlets that are off are %v", e.BootID, s.isOff)
				}
			}
		})
	}
}

// This test checks that a power-off succeeds only if both outlets, A and B, are off, even if the coordinator is
// late to notice a reboot. A client requests a power-off. Outlet A is switched off, but the device for outlet B
// times out. The coordinator postpones that level and tries the fallback device ipmi, which fails on one node
// after another. Meanwhile, a reboot switches outlet A on again. The coordinator notices the new boot only during
// the final attempt with ipmi. In the control case, the coordinator notices the new boot before that attempt
// begins.
func TestPowerOffNoticesIfTargetRebootsWhileAFallbackDeviceIsTried(t *testing.T) {
	for name, failuresBefore := range map[string]int{"control": 1, "noticed during the last attempt": 2} {
		t.Run(name, func(t *testing.T) {
			s, target := newTwoSupplies(t), Target{BootID: "first"}
			s.c.Observe = func(string) Target { return target }
			s.request("off", "off", "stonith_admin", "first")
			s.answerNext("off", succeeds)
			s.answerNext("off", timesOut)
			s.request("reboot", "reboot", "stonith_admin", "first")
			s.finish("reboot", succeeds)
			for range failuresBefore {
				s.answerNext("off", failsOn("ipmi"))
			}
			target = Target{BootID: "second", BootedAt: s.now}
			s.finish("off", failsOn("ipmi"))
			for _, e := range s.results {
				if e.ID == "off" && e.State == StateSuccess && (!s.isOff["a"] || !s.isOff["b"]) {
					t.Errorf("the power-off succeeded (back: %t), but the outlets that are off are %v", e.Back, s.isOff)
				}
			}
		})
	}
}

// This test checks that a power-off succeeds only if both outlets, A and B, are off, even if the coordinator
// notices a reboot only during the last step. A client requests a power-off. Outlet A is switched off, but the
// device for outlet B times out, so the level is postponed. A reboot then switches outlet A on again. The fallback
// device ipmi fails on all nodes, so the coordinator retries outlet B. The coordinator notices the new boot during
// that retry. In the control case, the coordinator notices the new boot before the retry begins.
func TestPowerOffNoticesARebootWhileSwitchingTheLastOutlet(t *testing.T) {
	for name, failuresBefore := range map[string]int{"control": 1, "noticed during the last step": 3} {
		t.Run(name, func(t *testing.T) {
			s, target := newTwoSupplies(t), Target{BootID: "first"}
			s.c.Observe = func(string) Target { return target }
			s.request("off", "off", "stonith_admin", "first")
			s.answerNext("off", succeeds)
			s.answerNext("off", timesOut)
			s.request("reboot", "reboot", "stonith_admin", "first")
			s.finish("reboot", succeeds)
			for range failuresBefore {
				s.answerNext("off", failsOn("ipmi"))
			}
			target = Target{BootID: "second", BootedAt: s.now}
			s.finish("off", failsOn("ipmi"))
			for _, e := range s.results {
				if e.ID == "off" && e.State == StateSuccess && (!s.isOff["a"] || !s.isOff["b"]) {
					t.Errorf("the power-off succeeded (back: %t), but the outlets that are off are %v", e.Back, s.isOff)
				}
			}
		})
	}
}

// This test checks that a power-off operation ends even if the target keeps rebooting. The first device of the
// level resets the target instead of switching it off, as with pcmk_off_action=reboot. All other devices always
// fail, and the target has booted again by the time that each failure is reported. The coordinator must not
// restart the level forever. In the control case, the target stays down after the reset.
func TestPowerOffIsNotRetriedForeverIfTheTargetKeepsRebooting(t *testing.T) {
	const maxRuns = 200
	for name, boots := range map[string]bool{"control": false, "target boots": true} {
		t.Run(name, func(t *testing.T) {
			s, target, resets := newTwoSupplies(t), Target{BootID: "boot-0"}, 0
			s.c.Observe = func(string) Target { return target }
			s.request("off", "off", "stonith_admin", "boot-0")
			answer := func(r Run) Answer {
				if r.Device.ID == "a" {
					resets++
					return succeeds(r)
				}
				if id := fmt.Sprint("boot-", resets); boots && id != target.BootID {
					target = Target{BootID: id, BootedAt: s.now}
				}
				return Answer{Why: "no route"}
			}
			for range maxRuns {
				s.answerNext("off", answer)
			}
			if len(s.results) == 0 {
				t.Errorf("the power-off has reset the target %d times and has not ended", resets)
			}
		})
	}
}

// This test checks that a power-off does not succeed if a concurrent reboot has switched one of the two outlets on
// again. The power-off switches the first outlet off, but the fence agent answers late. The devices allow
// concurrent actions, so a reboot switches the same outlet on again before that answer arrives. In the control
// case, each device runs only one action at a time.
func TestPowerOffNoticesIfARebootSwitchesAnOutletBackOn(t *testing.T) {
	for name, limit := range map[string]int{"control": 1, "concurrent actions": -1} {
		t.Run(name, func(t *testing.T) {
			a, b := Device{ID: "a"}, Device{ID: "b"}
			a.Options.ActionLimit, b.Options.ActionLimit = limit, limit
			runners := []Runner{{Name: "n2"}, {Name: "n3"}}
			c, isOff := NewLog().Coordinator(ids("run")), map[string]bool{}
			var queue []Run
			collect := func(out Output) {
				for _, e := range out.Events {
					if e.ID == "off" && e.State == StateSuccess && (!isOff["a"] || !isOff["b"]) {
						t.Errorf("the power-off succeeded (back: %t), but the outlets that are off are %v", e.Back, isOff)
					}
				}
				for _, r := range out.Runs {
					t.Logf("%s: %s %s", r.Op, r.Action, r.Device.ID)
					isOff[r.Device.ID] = r.Action == "off" // Each device acts at once.
				}
				queue = append(queue, out.Runs...)
			}
			start := func(action string) {
				req := Request{ID: action, Target: "far", Action: action, Client: "stonith_admin", Origin: "n2", Timeout: time.Minute}
				collect(c.Start(0, time.Time{}, req, [][]Device{{a, b}}, runners))
			}
			answerAll := func() {
				for len(queue) > 0 {
					r := queue[0]
					queue = queue[1:]
					collect(c.Answered(time.Second, time.Time{}, Answer{ID: r.ID, OK: true}, runners))
				}
			}
			start("off")
			late := queue
			queue = nil
			start("reboot")
			answerAll()
			queue = late
			answerAll()
		})
	}
}
