// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strings"

	"github.com/quorate/quorate/crmd/step"
)

// This file checks that the log names the cause of every fencing and stop (part of guarantee G3).

var (
	fencingCauseText = regexp.MustCompile(`^Cluster node (\S+) will be fenced: (.+)`)
	plannedStopText  = regexp.MustCompile(`^Initiating (?:stop|demote) operation (\S+)_(?:stop|demote)_0 on (\S+)`)
	selfStopText     = regexp.MustCompile(`stopping all resources|stopping its resources|` + fencedText)
)

const fencedText = "this node was allegedly just fenced"

// The statements type holds what a controller has logged.
type statements struct {
	isFenced     bool // the controller has been told that its own node was fenced
	hasPlanCause bool // the controller has said why it ran the scheduler
}

// noteLog records the causes that a log message names. The cause of a planned stop is the event that made the DC run
// the scheduler.
func (c *controller) noteLog(a step.Log) {
	w, said := c.w, &c.said
	switch {
	case a.Msg == "computing":
		said.hasPlanCause = a.Attrs[1] != ""
	case a.Msg == "policy engine warning":
		text, _ := a.Attrs[1].(string)
		if m := fencingCauseText.FindStringSubmatch(text); m != nil && m[2] != "no reason given" {
			w.promise.noteLogged(placement{m: w.machine(m[1])})
		}
	case strings.HasPrefix(a.Msg, "fencing a node that may be running"):
		name, _ := a.Attrs[1].(string)
		w.promise.noteLogged(placement{m: w.machine(name)})
	case a.Msg == "cannot manage resources; asking for this node to be fenced":
		w.promise.noteLogged(placement{m: c.m})
	case a.Level == step.Info:
		if m := plannedStopText.FindStringSubmatch(a.Msg); m != nil && said.hasPlanCause && w.cfg.resource(m[1]) != nil {
			w.promise.noteLogged(placement{w.machine(m[2]), w.cfg.resource(m[1])})
		}
	case a.Level != step.Debug && selfStopText.MatchString(a.Msg):
		said.isFenced = said.isFenced || a.Msg == fencedText
		w.promise.noteLogged(placement{m: c.m, r: everyResource})
	}
}

// everyResource stands for all resources of a machine and of its guests.
var everyResource = &resource{}

// noteLogged records that the cause of a stop has been logged. A placement without a resource stands for a fencing.
func (e *episode) noteLogged(p placement) {
	if e.logged == nil {
		e.logged = map[placement]bool{}
	}
	e.logged[p] = true
}

// checkFencingLogged checks that the cause of a fencing has been logged.
func (w *world) checkFencingLogged(target *machine) {
	if !w.promise.logged[placement{m: target}] && w.owesLog() {
		w.failAlways("G3", "the log does not name the cause of a fencing", "%s", target.name)
	}
}

// checkStopLogged checks that the cause of a stop or demotion has been logged.
func (w *world) checkStopLogged(m *machine, s *service) {
	logged := w.promise.logged
	if !logged[placement{m, s.spec}] && !logged[placement{m.managingNode(), everyResource}] && w.owesLog() {
		w.failAlways("G3", "the log does not name the cause of a stop", "%s on %s", s.name, m.name)
	}
}

// owesLog reports whether the log must name causes. Unlike the rest of G3, that applies for as long as G4 does.
func (w *world) owesLog() bool { return w.isPromised("G4") && w.checks("G3") }
