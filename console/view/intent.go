// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// markIntendedStops marks the services that are not running because the configuration says so, although their own
// target-role lets them run.
func (p *Picture) markIntendedStops(c *status.Cluster) {
	if !p.mayHaveIntendedStops(c) {
		return
	}
	e, err := explain.New(sched.Input{CIB: c.Root, Now: p.At})
	if err != nil {
		return // the services count as down, and their explanations show the error
	}
	for _, top := range p.Services {
		for _, v := range append([]*Service{top}, top.Members...) {
			if v.Up || v.Tone == Busy {
				continue
			}
			if d, err := e.Diagnose(v.ID); err == nil {
				v.applyDiagnosis(d, len(p.Tickets) > 0 && !p.Options.StopAll)
			}
		}
	}
}

// mayHaveIntendedStops reports whether it is worth running the scheduler to classify the services. During most
// failovers it is not.
func (p *Picture) mayHaveIntendedStops(c *status.Cluster) bool {
	if c.Root.FindElement("configuration//date_expression") != nil {
		return slices.ContainsFunc(p.Services, func(v *Service) bool { return !v.Up })
	}
	stopped := func(v *Service) bool { return v.Stopped }
	return len(p.Down()) > 0 && (p.Options.StopAll || len(p.Tickets) > 0 || slices.ContainsFunc(p.Services, stopped))
}

// applyDiagnosis updates the state of a service that is stopped on purpose. If byTicket is true, only a ticket can stop a
// service that neither has a target-role nor waits for another service.
func (s *Service) applyDiagnosis(d explain.Diagnosis, byTicket bool) {
	switch {
	case d.Condition == explain.Scheduled:
		s.Mark, s.Starts = Mark{Tone: Off, Word: "stopped by schedule"}, d.Starts
	case d.Condition != explain.Stopped || s.Stopped:
		return
	case d.Waits != "" || byTicket:
		s.Waits = cmp.Or(d.Waits, "a ticket")
		s.Tone, s.Word = Off, "waiting for "+s.Waits
	default:
		s.Tone, s.Word = Off, "stopped"
	}
	s.held = true
}

// Waiting lists the services that are not running because a service that they need is stopped on purpose, or because
// this site does not hold their ticket.
func (p *Picture) Waiting() []*Service {
	return slices.DeleteFunc(slices.Clone(p.Services), func(v *Service) bool { return v.Waits == "" })
}
