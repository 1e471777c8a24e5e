// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// Facts holds the cluster state that is not stored in the CIB. It comes from the daemons on the
// node that serves the console.
type Facts struct {
	Self       string
	Ring       messaging.Status
	Controller crmd.Status
	Silent     []string // daemons that do not answer
	Denied     bool     // the user may not read any part of the CIB
	Fences     []crmd.FenceEvent
	Changes    []records.Change
	Access     records.Access
	Findings   []health.Finding // the latest result of [Scene.CheckHealth]
	// The Seen field records when the console first noticed each current condition, such as a
	// missing node. It is used for conditions that have no timestamp in the cluster. A key is the
	// name of an unresponsive daemon, the name of a missing node, the ID of a pending fencing
	// operation, or one of the special keys [NoDC] and [Joined].
	Seen map[string]time.Time
}

// These keys of [Facts.Seen] stand for conditions that have no name or ID of their own.
const (
	NoDC   = "#no-dc"   // there is no DC
	Joined = "#joined " // a node has joined; the key is this prefix plus the node's name
)

// A Scene is the state of the cluster as one user sees it on one node. It extends a
// [Picture].
type Scene struct {
	*Picture
	Facts
	Paper bool // the scene is historical or simulated, so no action is possible
}

// An Action is a button that opens the preview dialog for a change.
type Action struct {
	Label, Query string
	Off          string // if not empty, why the button is disabled
}

// Act returns a button that opens the preview dialog for a plan. The button is disabled if the given CIB section
// cannot be changed now.
func (s *Scene) Act(label, section string, query ...string) Action {
	return Action{label, Query(query...), s.Refusal(section)}
}

var sectionWords = map[string]string{"crm_config": "options", "acls": "roles", "status": "the cluster's state"}

// Refusal returns the reason why a section of the CIB cannot be changed now, or "" if the
// section can be changed.
func (s *Scene) Refusal(section string) string {
	role := strings.TrimSpace("Your role " + List(s.Access.Roles))
	switch {
	case s.Paper:
		return "Actions are unavailable in a past or simulated state."
	case s.Denied || !s.Access.Writes(section):
		return role + " does not allow changing " + cmp.Or(sectionWords[section], section) + "."
	case s.Access.Blind:
		return role + " hides parts of the configuration, so the console cannot predict the consequences. Use the command line."
	case len(s.Silent) > 0:
		return "Actions are disabled while " + s.Silent[0] + " is not responding."
	case !s.HasQuorum() && s.Options.NoQuorum != status.NoQuorumIgnore:
		return "Actions are disabled without quorum."
	case s.Controller.DC == "":
		return "Actions are disabled until a DC has been elected."
	}
	return ""
}

// HasQuorum reports whether the partition has quorum. For the live cluster it uses the
// messaging layer's answer, which changes sooner than the CIB does.
func (s *Scene) HasQuorum() bool {
	if s.Paper {
		return s.Quorate
	}
	return s.Ring.View.Quorate
}

// Verdict answers "are my services up?" in one sentence.
func (s *Scene) Verdict() Mark {
	down := s.Down()
	switch {
	case s.Denied:
		return Mark{Tone: Warn, Word: "You have no role in this cluster, so there is nothing to show."}
	case len(s.Silent) > 0:
		return Mark{Tone: Bad, Word: "The data is out of date: " + List(s.Silent) + " on " + s.Self + plural.Choose(len(s.Silent),
			" is", " are") + " not responding."}
	case !s.HasQuorum() && s.Options.NoQuorum != status.NoQuorumIgnore:
		return Mark{Tone: Bad, Word: s.noQuorum()}
	case len(s.Services) == 0:
		return Mark{Tone: Off, Word: "No services yet."}
	case len(down) > 0:
		return Mark{Tone: Bad, Word: fmt.Sprintf("%d of %s %s down: %s", len(down),
			Count(len(s.Services), "service"), plural.Choose(len(down), "is", "are"), List(IDs(down)))}
	}
	up := len(slices.DeleteFunc(slices.Clone(s.Services), func(v *Service) bool { return !v.Up }))
	text := plural.Choose(up, "The service is up", fmt.Sprintf("All %d services are up", up))
	if stopped := len(s.Services) - up; stopped > 0 {
		text = fmt.Sprintf("%s %s up and %d %s stopped", Count(up, "service"),
			plural.Choose(up, "is", "are"), stopped, plural.Choose(stopped, "is", "are"))
	}
	if concerns := s.listWarnings(); len(concerns) > 0 {
		_, tone := s.otherProblems()
		m := Mark{Tone: tone, Word: text + ", but " + List(concerns[:min(2, len(concerns))]) + "."}
		if slices.ContainsFunc(s.Nodes, func(n *Node) bool { return n.unfenced }) {
			m.Tone = Bad
		}
		return m
	}
	return Mark{Tone: Good, Word: text + "."}
}

func (s *Scene) noQuorum() string {
	votes := ""
	if v := s.Ring.View; v.ExpectedVotes > 0 {
		votes = fmt.Sprintf(": %d of %d votes", v.TotalVotes, v.ExpectedVotes)
	}
	return "No quorum" + votes + ". " + map[status.NoQuorumPolicy]string{
		status.NoQuorumStop:   "Services in this partition are stopped",
		status.NoQuorumFreeze: "Services in this partition keep running, but no others are recovered",
		status.NoQuorumDemote: "Services in this partition are demoted or stopped",
		status.NoQuorumFence:  "The nodes in this partition fence themselves",
	}[s.Options.NoQuorum] + " (no-quorum-policy)."
}

// listWarnings lists the problems that exist even though all services are up, most
// severe first.
func (s *Scene) listWarnings() []string {
	var list, away, failed, unmanaged []string
	add := func(holds bool, text string) {
		if holds {
			list = append(list, text)
		}
	}
	for _, n := range s.Nodes {
		add(n.Unclean, n.Name+" is "+n.Word)
		add(n.unfenced && !n.Unclean, n.Name+" may be running the same services")
		if !n.Online && !n.Unclean && !n.unfenced {
			away = append(away, n.Name)
		}
	}
	for _, f := range s.Failures {
		if !slices.Contains(failed, f.Service) {
			failed = append(failed, f.Service)
		}
	}
	for _, v := range s.Services {
		if v.Unmanaged && !s.Options.Maintenance {
			unmanaged = append(unmanaged, v.ID)
		}
	}
	add(!s.HasQuorum(), "there is no quorum")
	add(len(away) > 0, List(away)+plural.Choose(len(away), " is", " are")+" offline")
	others, _ := s.otherProblems()
	add(others > 0, Count(others, "problem")+plural.Choose(others, " needs", " need")+" attention")
	add(len(failed) > 0, List(failed)+" failed earlier")
	add(s.Options.Maintenance, "the cluster is in maintenance mode")
	add(len(unmanaged) > 0, List(unmanaged)+plural.Choose(len(unmanaged), " is", " are")+" unmanaged")
	add(!s.Options.FencingEnabled, "fencing is disabled")
	off := hazard.ProtectionsOff(s.Root, s.At)
	add(len(off) > 0, plural.Choose(len(off), "a protection is", "protections are")+" off ("+List(off)+")")
	add(s.Options.FencingEnabled && !s.Paper && !s.Access.Blind && s.hasUntestedFencing(), "fencing is untested")
	return list
}

// Trial returns the configuration change that is waiting for confirmation, or nil.
func (s *Scene) Trial() *trial.Trial {
	if t, ok := trial.Pending(s.Root); ok {
		return &t
	}
	return nil
}

// RollbackDelay says what the rollback of an unconfirmed change is waiting for, apart from its deadline. It returns ""
// if nothing else is in the way.
func (s *Scene) RollbackDelay() string {
	switch {
	case len(s.Silent) > 0:
		return s.Silent[0] + " on " + s.Self + " to respond"
	case !s.HasQuorum():
		return "quorum"
	case s.Controller.DC == "":
		return "the election of a DC"
	}
	return ""
}

// Author finds out which configuration change most recently set the named attribute. It returns that change, or nil if
// the change is unknown. The argument id selects the object that has the attribute. An empty id selects the cluster
// properties.
func (s *Scene) Author(id, name string) *records.Change {
	prefix := strings.TrimPrefix(id+": "+name+"=", ": ")
	for i, c := range s.Changes {
		if c.Epoch <= s.Epoch() && slices.ContainsFunc(c.Words, func(w string) bool { return strings.HasPrefix(w, prefix) }) {
			return &s.Changes[i]
		}
	}
	return nil
}

// Since returns the time at which a node entered its current state, or the zero time if it
// is unknown.
func (s *Scene) Since(n *Node) time.Time {
	if by := s.Author(n.ID, n.Word); by != nil { // a user put the node into standby or maintenance
		return by.At
	}
	return cmp.Or(s.Seen[n.Name], s.Seen[Joined+n.Name])
}

// Recent returns up to n of the latest changes made by users.
func (s *Scene) Recent(n int) []records.Change {
	var list []records.Change
	for _, c := range s.Changes {
		if len(c.Words) > 0 && c.Client != "crmd" && len(list) < n {
			list = append(list, s.withNodeNames(c))
		}
	}
	return list
}

// withNodeNames replaces node IDs with node names in a change's description.
func (p *Picture) withNodeNames(c records.Change) records.Change {
	c.Words = slices.Clone(c.Words)
	for i, w := range c.Words {
		for _, n := range p.Nodes {
			if rest, ok := strings.CutPrefix(w, n.ID+": "); ok {
				c.Words[i] = n.Name + ": " + rest
			}
		}
	}
	if c.Client == trial.Client {
		c.User, c.Client = "the cluster", "rolled back because it was not confirmed"
	}
	return c
}
