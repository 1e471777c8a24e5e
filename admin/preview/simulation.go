// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package preview

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// A Simulation previews a sequence of steps. For each step, the caller changes CIB and then calls Settle.
type Simulation struct {
	// CIB is the simulated cluster's CIB.
	CIB *etree.Element

	// The input's field Sanitized stays false, so that the scheduler compares passwords too. Changing a password
	// restarts a resource, and the preview must show that.
	in sched.Input

	pending map[sched.Change]bool // what the cluster would do without any change; see identity
	// These fields hold the outcomes at present, after the pending actions, and after the latest step.
	current, without, with map[string]outcome

	actions     []Action
	transitions int
}

// Start begins a simulation from a copy of in.CIB. It uses only the fields CIB, Now and Canceled of the input.
func Start(in sched.Input) *Simulation { return newSimulation(in, in.CIB) }

func newSimulation(before sched.Input, after *etree.Element) *Simulation {
	s := &Simulation{
		CIB:     document.Clone(schema.Current(after)),
		in:      sched.Input{Now: before.Now, Canceled: before.Canceled},
		pending: map[sched.Change]bool{},
	}
	// Ignore an error in the old configuration, because the change may be meant to fix it. A cancellation is
	// reported by the next call of Settle.
	_ = s.run(document.Clone(schema.Current(before.CIB)), func(r *sched.Result) {
		s.without = outcomes(r)
		if s.current == nil {
			s.current = s.without
		}
		for _, c := range r.Changes {
			s.pending[identity(c)] = true
		}
	})
	s.with = s.without
	return s
}

func (s *Simulation) run(root *etree.Element, visit func(*sched.Result)) error {
	if !hasStatus(root) {
		return nil
	}
	if needsWatchdogFlag(root, s.in.Now) {
		setWatchdogFlag(root)
	}
	in := s.in
	in.CIB = root
	return simulate.Settle(in, visit)
}

// identity returns a change without its reason, which may differ between two runs of the scheduler.
func identity(c sched.Change) sched.Change {
	c.Reason = ""
	return c
}

// Settle simulates the cluster's reaction to the changes that the caller has made in s.CIB. If visit is not nil, it
// is called for each transition, with the state of the cluster before the transition and the transition's actions.
func (s *Simulation) Settle(visit func(*status.Cluster, []Action)) error {
	seen, acted := map[sched.Change]bool{}, map[string]bool{}
	err := s.run(s.CIB, func(r *sched.Result) {
		s.with = outcomes(r)
		// The scheduler repeats a blocked action in every transition. Report it once, and only if it is news.
		changes := slices.DeleteFunc(slices.Clone(r.Changes), func(c sched.Change) bool {
			return c.Verb == "" || c.Verb == "Leave" || seen[identity(c)] ||
				c.Blocked && (acted[c.Resource] || s.pending[identity(c)])
		})
		if len(changes) == 0 {
			return
		}
		s.transitions++
		actions := make([]Action, len(changes))
		for i, c := range changes {
			seen[identity(c)], acted[c.Resource] = true, true
			actions[i] = Action{Change: c, Transition: s.transitions, Pending: s.pending[identity(c)]}
		}
		s.actions = append(s.actions, actions...)
		if visit != nil {
			visit(r.Cluster, actions)
		}
	})
	// The pending actions have run. If a later step repeats one of them, that step is the cause.
	for c := range seen {
		s.pending[c] = s.pending[c] && c.Blocked
	}
	return err
}

// Preview returns the consequences of all steps so far.
func (s *Simulation) Preview() Preview {
	var p Preview
	for _, a := range s.actions {
		if a.Pending {
			continue
		}
		p.Actions = append(p.Actions, a)
		p.Disturbs = p.Disturbs || a.Node != "" || a.Role > status.RoleStopped
		if a.Kind() == "fence" && !slices.Contains(p.Fenced, a.Node) {
			p.Fenced = append(p.Fenced, a.Node)
		}
	}
	p.compare(s.current, s.without, s.with)
	return p
}

func hasStatus(root *etree.Element) bool { return document.At(root, "status", "node_state") != nil }

// Committed returns the CIB as it will be once the DC has reacted to its commit. The DC makes only one change of its
// own: it sets have-watchdog to true if stonith-watchdog-timeout is set. A prediction that ignored this change would
// wrongly assume that the cluster cannot fence. The result may be root itself.
func Committed(root *etree.Element, now time.Time) *etree.Element {
	if needsWatchdogFlag(root, now) {
		root = document.Clone(root)
		setWatchdogFlag(root)
	}
	return root
}

func needsWatchdogFlag(root *etree.Element, now time.Time) bool {
	o := options.Read(root, now)
	return !o.Bool("have-watchdog") && fencing.WatchdogWait(o) != 0
}

func setWatchdogFlag(root *etree.Element) {
	config := document.Section(root, "crm_config")
	const id = "preview-watchdog" // add have-watchdog in case it is missing; the loop below sets its value
	document.Add(document.Add(config, "cluster_property_set", "id", id), "nvpair", "id", id+"-pair", "name", "have-watchdog")
	for pair := range document.All(config, "nvpair") {
		if document.Get(pair, "name") == "have-watchdog" {
			document.Set(pair, "value", "true")
		}
	}
}
