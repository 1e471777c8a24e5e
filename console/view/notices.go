// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/pengine/status"
)

// A Notice is a problem of the cluster as a whole. It is shown on every page.
type Notice struct {
	Mark
	Detail, Command string
	Actions         []Action
	Link, LinkLabel string
	Elsewhere       bool // if true, suggest checking the consoles of the other nodes
}

var daemonWords = map[string]string{"crmd": "The controller", "cibd": "The CIB daemon", "messagingd": "The messaging daemon"}

// maxFindings limits the number of findings at the top of a page.
const maxFindings = 5

// Notices lists the current notices. The events that are in progress come first, followed by [Facts.Findings].
func (s *Scene) Notices() []Notice {
	var list []Notice
	for _, d := range s.Silent {
		list = append(list, Notice{
			Mark:   Mark{Bad, daemonWords[d] + " on " + s.Self + " is not running.", s.Seen[d]},
			Detail: "The page shows the last cluster state known to this node.", Command: "systemctl status quorate-" + d, Elsewhere: true,
		})
	}
	if s.Denied || len(list) > 0 {
		return list
	}
	list = s.partitionNotices()
	for _, n := range s.Nodes {
		list = append(list, s.fencingOf(n)...)
	}
	if s.Controller.DC == "" {
		list = append(list, Notice{
			Mark:   Mark{Busy, "The nodes are electing a designated controller (DC).", s.Seen[NoDC]},
			Detail: "Actions are delayed until the election ends.",
		})
	}
	findings := s.bannerFindings()
	for _, f := range findings[:min(len(findings), maxFindings)] {
		list = append(list, s.findingNotice(f))
	}
	if more := len(findings) - maxFindings; more > 0 {
		list = append(list, Notice{Tone: Warn, Word: Count(more, "more problem") + " not shown.", Command: "quorate check"})
	}
	return list
}

// partitionNotices returns a notice if some nodes are unreachable but may still be running.
func (s *Scene) partitionNotices() []Notice {
	var here, away []string
	for _, m := range s.Ring.View.Nodes {
		name := cmp.Or(m.Name, m.Addr)
		if n := s.Node(name); m.Member {
			here = append(here, name)
		} else if !s.HasQuorum() || !s.Options.FencingEnabled || n != nil && n.Unclean {
			away = append(away, name)
		}
	}
	if len(away) == 0 {
		return nil
	}
	n := Notice{Mark: Mark{
		Warn,
		fmt.Sprintf("%s can reach only %s. The cluster's state might look different "+
			"when viewed from %s.", s.Self, List(here), List(away)),
		s.Seen[away[0]],
	}, Elsewhere: true}
	if !s.HasQuorum() {
		n.Detail = "The services may be running on the unreachable nodes, so do not start them manually here. " +
			"Repair the network or start the missing nodes."
		n.Command = "corosync-cfgtool -s"
	}
	if !s.Options.FencingEnabled && slices.ContainsFunc(s.Nodes, func(n *Node) bool { return n.unfenced }) {
		n.Tone, n.Command = Bad, "corosync-cfgtool -s"
		n.Word = fmt.Sprintf("%s cannot reach %s, and fencing is disabled. Both sides may be running the same services.", s.Self, List(away))
		n.Detail = "That can corrupt their data. Power off one side, or repair the network."
	}
	return []Notice{n}
}

func (s *Scene) fencingOf(n *Node) []Notice {
	var pending, failed []crmd.FenceEvent
	for _, e := range s.Fences {
		if e.Target != n.Name || e.Action == "on" {
			continue
		}
		if e.State == fencing.StateSuccess {
			break
		}
		if e.State == fencing.StateFailed {
			failed = append(failed, e)
		} else {
			pending = append(pending, e)
		}
	}
	out := Notice{Detail: s.describeBlockedServices(n)}
	switch {
	case !s.HasQuorum() && s.Options.NoQuorum != status.NoQuorumIgnore:
		return nil
	case n.Unclean && len(failed) > 0:
		out.Mark = Mark{
			Bad,
			fmt.Sprintf("Fencing %s failed %s: %s", n.Name, Count(len(failed), "time"), failed[0].Reason),
			failed[len(failed)-1].Completed,
		}
	case len(pending) > 0:
		out.Mark = Mark{Busy, strings.TrimSuffix(n.Name+" is being fenced by "+pending[0].Device, " by ") + ".", s.Seen[pending[0].ID]}
		return []Notice{out}
	case n.Unclean:
		out.Mark = Mark{Bad, n.Name + " must be fenced.", s.Seen[n.Name]}
	default:
		return nil
	}
	out.Actions = []Action{s.FenceAct("Try again", "fence", n.Name), s.FenceAct("Confirm that "+n.Name+" is off", "confirm", n.Name)}
	return []Notice{out}
}

// describeBlockedServices returns a sentence that names the services whose recovery is waiting for
// node n to be fenced. It returns "" if there are none.
func (s *Scene) describeBlockedServices(n *Node) string {
	column := slices.Index(s.Nodes, n)
	ids := IDs(slices.DeleteFunc(s.Down(), func(v *Service) bool { return v.Cells[column].Tone != Bad }))
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf("%s %s for fencing. Until %s is known to be off, %s could run twice if started elsewhere.",
		List(ids), plural.Choose(len(ids), "is waiting", "are waiting"), n.Name, plural.Choose(len(ids), ids[0], "they"))
}

// FenceAct is like [Scene.Act], but also disables the button if the user may not fence the
// node.
func (s *Scene) FenceAct(label, do, node string) Action {
	a := s.Act(label, "status", "do", do, "node", node)
	if a.Off == "" && slices.Contains(s.Access.Protected, node) {
		a.Off = "Your role does not allow fencing " + node + "."
	}
	return a
}
