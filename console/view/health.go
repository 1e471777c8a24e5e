// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/crmd/machine"
)

// CheckHealth returns the findings of "quorate check" for the scene and the given reports of its machines. It runs the
// scheduler several times. The caller stores the result in [Facts.Findings].
func (s *Scene) CheckHealth(machines []machine.Report, now time.Time) []health.Finding {
	if s.Denied {
		return nil
	}
	o := health.Observation{Now: now, Machines: slices.Clone(machines)}
	if self := slices.IndexFunc(machines, func(m machine.Report) bool { return m.Node == s.Self }); self > 0 {
		o.Machines = slices.Concat(machines[self:self+1], machines[:self], machines[self+1:])
	}
	if !s.Access.Blind {
		o.CIB = s.Decidable()
	}
	return slices.DeleteFunc(health.Check(o), func(f health.Finding) bool {
		return f.Code == health.Configuration && s.Access.Hides // a part of a valid configuration need not be valid
	})
}

// bannerFindings returns the findings that the pages do not already show in another form, such as a service's card.
func (s *Scene) bannerFindings() []health.Finding {
	shown := []health.Code{health.ServiceDown, health.Failure, health.Standby, health.NoQuorum, health.NodeUnclean}
	// A blocked action follows from the cause on a service's card, and must not come before that cause.
	hasCards := len(s.Down()) > 0
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f health.Finding) bool {
		return slices.Contains(shown, f.Code) || hasCards && f.Code == health.Blocked && len(f.Subjects) == 0
	})
}

// findingNotice turns a finding into a notice, and adds the console's own way to deal with it.
func (s *Scene) findingNotice(f health.Finding) Notice {
	n := Notice{Tone: Warn, Word: f.Text + ".", Command: f.Command}
	if f.Severity == health.Critical {
		n.Tone = Bad
	}
	if f.On != "" {
		n.Detail = "On " + f.On + ", run"
	}
	switch {
	case f.Code == health.Maintenance && len(f.Subjects) == 0:
		n.Command, n.Actions = "", []Action{s.Act("End maintenance", "crm_config", "do", "ready")}
		if by := s.Author("", "maintenance-mode"); by != nil {
			n.Since, n.Detail = by.At, "Enabled by "+by.User+"."
		}
	case f.Code == health.NoFencing:
		n.Command, n.Link, n.LinkLabel = "", "/fencing", "Set up fencing"
	case f.Code == health.Unfenceable && !s.CanFence:
		n.Command, n.Link, n.LinkLabel = "", "/add#fence", "Add a fence device"
	case f.Code == health.Unfenceable:
		n.Command, n.Link, n.LinkLabel = "", "/fencing", "Check fencing"
	}
	return n
}

// otherProblems counts the findings for which the verdict has no words of its own, and returns the tone of the worst.
func (s *Scene) otherProblems() (int, Tone) {
	list := slices.DeleteFunc(s.bannerFindings(), func(f health.Finding) bool {
		return f.Code == health.NodeOffline || f.Code == health.Maintenance || f.Code == health.NoFencing
	})
	if health.Worst(list) == health.Critical {
		return len(list), Bad
	}
	return len(list), Warn
}
