// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"time"
)

// An outletModel simulates a machine with two power supplies, the log of a surviving node, and the current DC.
type outletModel struct {
	log             *Log
	c               *Coordinator
	now             time.Duration
	levels          [][]Device
	isOff           map[string]bool
	boot, seen, dcs int
	seenAt, downAt  time.Duration
	runs            []Run
	acted           map[string]bool
	askedAt         map[string]time.Duration // the requests that have no result
	trace, faults   []string
	violation       string
}

func newOutletModel(levels [][]Device) *outletModel {
	s := &outletModel{
		log: NewLog(), levels: levels, downAt: -1,
		isOff: map[string]bool{}, acted: map[string]bool{}, askedAt: map[string]time.Duration{},
	}
	s.elect()
	return s
}

func (s *outletModel) note(format string, args ...any) {
	s.trace = append(s.trace, fmt.Sprintf(format, args...))
}

func (s *outletModel) isDown() bool { return s.isOff["a"] && s.isOff["b"] || s.isOff["ipmi"] }

func (s *outletModel) pass() {
	if s.now += 100 * time.Millisecond; s.isDown() {
		s.downAt = s.now
	}
}

func (s *outletModel) elect() {
	s.dcs++
	s.note("new DC")
	s.c = s.log.Coordinator(ids(fmt.Sprint("dc", s.dcs)))
	s.c.Observe = func(string) Target { return Target{BootID: fmt.Sprint(s.seen), BootedAt: s.seenAt} }
	s.c.LevelsOf = func(string) ([][]Device, bool) { return s.levels, true }
	s.deliver(s.c.Adopt(s.now, wall, func(_, _ string) [][]Device { return s.levels }, time.Minute, threeRunners))
}

func (s *outletModel) deliver(out Output) {
	for _, e := range out.Events {
		s.log.Record(s.now, e)
		if e.State == StatePending {
			continue
		}
		s.note("%s: %s (boot %s, back %t, off %v) %s", e.ID, e.State, e.BootID, e.Back, s.isOff, e.Why)
		isCluster := strings.HasPrefix(e.Client, Controller)
		switch {
		case e.State != StateSuccess:
		case !e.Back && !s.isDown() && e.BootID == fmt.Sprint(s.boot):
			s.violation = fmt.Sprint("a running boot counts as fenced; cluster=", isCluster)
		case !isCluster && e.Action == "off" && !s.isDown():
			s.violation = fmt.Sprint("a power-off succeeds while the machine runs; joined=", e.Joined)
		case !isCluster && !e.Joined && s.downAt < s.askedAt[e.ID]:
			s.violation = "never down since the request: " + e.Action
		}
		delete(s.askedAt, e.ID)
	}
	for _, r := range out.Runs {
		s.note("%s orders %s %s", r.Op, r.Action, r.Device.ID)
		s.log.Began(s.now, Attempt{ID: r.ID, Op: r.Op, Node: r.Node, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout})
		s.runs = append(s.runs, r)
	}
}

func (s *outletModel) request(id, action, client string) {
	s.pass()
	s.note("request %s: %s by %s for boot %d", id, action, client, s.seen)
	s.askedAt[id] = s.now
	req := Request{ID: id, Target: "n1", Action: action, Client: client, Origin: "n2", BootID: fmt.Sprint(s.seen), Timeout: time.Minute}
	s.deliver(s.c.Start(s.now, wall, req, s.levels, threeRunners))
}

// act applies the action of a device run to the simulated power supplies.
func (s *outletModel) act(r Run) {
	if s.acted[r.ID] {
		return
	}
	s.pass()
	s.acted[r.ID] = true
	s.note("  %s acts: %s %s", r.Op, r.Action, r.Device.ID)
	wasDown := s.isDown()
	if r.Action != "on" {
		s.isOff[r.Device.ID] = true
	}
	if s.pass(); !wasDown && s.isDown() {
		s.boot++
	}
	s.isOff[r.Device.ID] = r.Action == "off"
}

// answer ends a run. If losesDC is set, the DC is replaced before it reads the answer.
func (s *outletModel) answer(at int, a Answer, losesDC bool) {
	r := s.runs[at]
	s.runs = slices.Delete(s.runs, at, at+1)
	if a.ID, a.Op = r.ID, r.Op; a.OK {
		s.act(r)
	}
	s.pass()
	s.note("  %s answers %s %s: ok=%t %s", r.Op, r.Action, r.Device.ID, a.OK, a.Cause)
	s.log.Ended(a)
	if losesDC {
		s.elect()
		return
	}
	s.deliver(s.c.Answered(s.now, wall, a, threeRunners))
}

func (s *outletModel) noticeBoot() {
	if s.pass(); !s.isDown() && s.seen != s.boot {
		s.seen, s.seenAt = s.boot, s.now
		s.note("boot %d noticed", s.seen)
	}
}

// randomOverlap runs up to four overlapping fencing requests, and injects up to two faults. A device that keeps
// failing counts as one fault.
func randomOverlap(seed int) (s *outletModel) {
	rnd := rand.New(rand.NewSource(int64(seed)))
	a, b, ipmi := Device{ID: "a"}, Device{ID: "b"}, Device{ID: "ipmi"}
	if rnd.Intn(2) == 0 {
		a.Options.ActionLimit, b.Options.ActionLimit = -1, -1
	}
	s = newOutletModel([][][]Device{{{a, b}}, {{a, b}, {ipmi}}, {{ipmi}, {a, b}}}[rnd.Intn(3)])
	s.note("%d levels, limit %d", len(s.levels), a.Options.ActionLimit)
	defer func() {
		if p := recover(); p != nil {
			s.violation = fmt.Sprint("panic: ", p)
		}
	}()
	requests, broken := 0, map[string]bool{}
	fault := func(name string) bool {
		if len(s.faults) >= 2 || rnd.Intn(14) > 0 {
			return false
		}
		s.faults = append(s.faults, name)
		return true
	}
	for range 1000 {
		switch n := rnd.Intn(10); {
		case s.violation != "" || requests == 4 && len(s.askedAt) == 0:
			return s
		case n < 2 && requests < 4:
			requests++
			kind := [][2]string{{"off", "admin"}, {"reboot", "admin"}, {"reboot", Controller + ".2"}}[rnd.Intn(3)]
			s.request(fmt.Sprint("r", requests), kind[0], kind[1])
		case n == 2:
			s.noticeBoot()
		case n == 3 && fault("dc"):
			s.elect()
		case len(s.runs) == 0:
			s.now += time.Second
			s.deliver(s.c.Tick(s.now, wall, threeRunners))
		case n < 6:
			if r := s.runs[rnd.Intn(len(s.runs))]; !broken[r.Device.ID] {
				s.act(r)
			}
		default:
			at := rnd.Intn(len(s.runs))
			r, answer := s.runs[at], Answer{OK: true}
			switch {
			case broken[r.Device.ID] || fault("broken"):
				broken[r.Device.ID], answer = true, Answer{Why: "no route"}
			case fault("timeout"):
				answer = timesOut(r)
			}
			s.answer(at, answer, fault("dc"))
		}
	}
	s.violation = "a fencing never ends"
	return s
}

func TestRandomOverlappingFencingRequestsAreSafe(t *testing.T) {
	shortest, count := map[string]*outletModel{}, map[string]int{}
	for seed := range 4000 {
		if s := randomOverlap(seed); s.violation != "" {
			slices.Sort(s.faults)
			key := fmt.Sprint(s.violation, s.faults)
			if count[key]++; shortest[key] == nil || len(s.trace) < len(shortest[key].trace) {
				shortest[key] = s
			}
		}
	}
	for key, s := range shortest {
		t.Errorf("%s (%d seeds)\n%s", key, count[key], strings.Join(s.trace, "\n"))
	}
}
