// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A Tone classifies how healthy a state is. Each tone has its own shape as well as its own color.
type Tone string

// These are the values of [Tone].
const (
	Good Tone = "good"
	Lead Tone = "lead" // promoted
	Busy Tone = "busy"
	Warn Tone = "warn"
	Bad  Tone = "bad"
	Off  Tone = "off"
)

// A Mark is a state as the console displays it, with a [Tone] and a description.
type Mark struct {
	Tone  Tone
	Word  string
	Since time.Time // zero if unknown or irrelevant
}

// A Node is a cluster node, shown as a column of the status grid.
type Node struct {
	Mark
	ID, Name                                          string
	Online, Unclean, Standby, Maintenance, DC, Remote bool
	Runs                                              []string
	Attrs                                             map[string]string

	unfenced bool // the node has vanished while fencing is disabled, so it may still be running services
}

// The method Is reports whether n and m are the same node. The argument m comes from the messaging layer. The nodes are
// compared by name, or by ID if m has no name.
func (n *Node) Is(m messaging.Node) bool {
	return m.Name == n.Name || m.Name == "" && fmt.Sprint(m.ID) == n.ID
}

// A Failure is an operation that failed and has not been cleaned up.
type Failure struct {
	Service, Resource, Node, Task string
	Result, Reason, Count         string
	At                            time.Time
}

// A Picture is the state of the cluster according to one CIB.
type Picture struct {
	Root     *etree.Element
	At       time.Time
	Nodes    []*Node
	Services []*Service
	Devices  []*Service
	Failures []Failure
	Tickets  []*status.Ticket
	Options  status.Options
	Quorate  bool
	CanFence bool // the cluster has a fence device or a watchdog

	byID   map[string]*Service
	ready  []fencing.Readiness
	levels map[string][][]fencing.Device
}

// Draw builds a Picture from a CIB, which must not be modified afterwards.
func Draw(root *etree.Element, now time.Time) (*Picture, error) {
	c, err := status.Unpack(schema.Current(root), status.Settings{Now: now})
	if err != nil {
		return nil, err
	}
	p := &Picture{Root: root, At: now, Options: c.Options, Quorate: c.Quorate, CanFence: c.HaveFencing, byID: map[string]*Service{}}
	d := pictureBuilder{p: p, c: c, ops: lastOps(root), banned: bans(c), column: map[*status.Node]int{}}
	for _, n := range c.Nodes {
		if n.IsGuest() && n.Connection.InBundle() {
			continue // a bundle's guest node is shown as part of its host
		}
		d.column[n] = len(p.Nodes)
		shown := nodeOf(n)
		shown.unfenced = !c.Options.FencingEnabled && !n.Online && !n.Pending && n.ExpectedUp
		p.Nodes = append(p.Nodes, shown)
	}
	for _, r := range c.Resources {
		switch {
		case r.Is(status.Removed) && !r.Active(false):
		case slices.ContainsFunc(instances(r), func(i *status.Resource) bool { return !i.Is(status.FenceDevice) }):
			p.Services = append(p.Services, d.service(r))
		default:
			p.Devices = append(p.Devices, d.service(r))
		}
	}
	slices.SortFunc(p.Services, func(a, b *Service) int { return status.CompareNames(a.ID, b.ID) })
	d.failures()
	for e := range document.Children(document.Section(root, "constraints"), "rsc_ticket") {
		c.Ticket(document.Get(e, "ticket"))
	}
	for _, id := range slices.Sorted(maps.Keys(c.Tickets)) {
		p.Tickets = append(p.Tickets, c.Tickets[id])
	}
	p.markIntendedStops(c)
	p.findLevels()
	if fencing.Checked(c) {
		p.ready = fencing.Ready(c)
	}
	return p, nil
}

// Service returns the service, service member or fence device with the given ID, or nil.
func (p *Picture) Service(id string) *Service {
	return cmp.Or(p.byID[id], p.byID[status.StripInstance(id)])
}

// Node returns the node with the given name, or nil.
func (p *Picture) Node(name string) *Node {
	if i := slices.IndexFunc(p.Nodes, func(n *Node) bool { return n.Name == name }); i >= 0 {
		return p.Nodes[i]
	}
	return nil
}

// Down lists the services that should be running but are not. Services with an action in
// progress come last.
func (p *Picture) Down() []*Service {
	var stuck, coming []*Service
	for _, s := range p.Services {
		switch {
		case s.Up || s.Stopped || s.held:
		case s.Tone == Busy:
			coming = append(coming, s)
		default:
			stuck = append(stuck, s)
		}
	}
	return append(stuck, coming...)
}

// Epoch returns the version of the configuration.
func (p *Picture) Epoch() uint64 {
	_, epoch, _ := document.Versions(p.Root)
	return epoch
}

func nodeOf(n *status.Node) *Node {
	out := &Node{
		ID: string(n.ID), Name: n.Name, Online: n.Online && !n.Unclean, Unclean: n.Unclean, Standby: n.Standby && !n.Pending,
		Maintenance: n.Maintenance, DC: n.IsDC && n.Online, Remote: n.Remote, Attrs: map[string]string{},
	}
	for name, v := range n.Attrs {
		if !strings.Contains(name, "#") && !secret.Named(name) {
			out.Attrs[name] = v
		}
	}
	switch {
	case n.Unclean && n.Online:
		out.Tone, out.Word = Bad, "to be fenced"
	case n.Unclean:
		out.Tone, out.Word = Bad, "lost"
	case n.Pending:
		out.Tone, out.Word = Busy, "joining"
	case !n.Online:
		out.Tone, out.Word = Warn, "offline"
	case n.Shutdown:
		out.Tone, out.Word = Busy, "leaving"
	case n.Maintenance:
		out.Tone, out.Word = Warn, "maintenance"
	case n.Standby:
		out.Tone, out.Word = Off, "standby"
	default:
		out.Tone, out.Word = Good, "online"
	}
	return out
}

type pictureBuilder struct {
	p      *Picture
	c      *status.Cluster
	ops    map[string][]Op
	banned map[*status.Resource][]*status.Node
	column map[*status.Node]int
}

func bans(c *status.Cluster) map[*status.Resource][]*status.Node {
	out := map[*status.Resource][]*status.Node{}
	for _, l := range sched.ReadRelations(c).Locations(nil) {
		if top := l.Resource.Top(true); l.Score == -status.Infinity && l.Role != status.RolePromoted {
			out[top] = append(out[top], l.Node)
		}
	}
	return out
}

func (d pictureBuilder) failures() {
	for _, f := range d.c.Failed {
		if f.Rsc == nil || f.Node == nil {
			continue
		}
		result := f.Exit.Word()
		if f.Status != status.ExecDone {
			result = strings.ToLower(f.Status.String())
		}
		d.p.Failures = append(d.p.Failures, Failure{
			Service: f.Rsc.Top(true).ID, Resource: f.Rsc.XMLID(), Node: f.Node.Name, Task: f.Task,
			Result: result, Reason: f.Reason, Count: d.failCount(f.Rsc, f.Node), At: changedAt(f.XML),
		})
	}
	slices.SortStableFunc(d.p.Failures, func(a, b Failure) int { return b.At.Compare(a.At) })
}

// failCount describes a fail count relative to migration-threshold. It returns "" if there are no
// failures.
func (d pictureBuilder) failCount(r *status.Resource, n *status.Node) string {
	if !n.HasFailCounts() {
		return ""
	}
	switch count, _ := d.c.FailCount(n, r, status.FailEffective, nil); {
	case count == 0:
		return ""
	case count >= status.Infinity:
		return "failed; will not be retried here"
	case r.MigrationThreshold > 0 && r.MigrationThreshold < status.Infinity:
		return fmt.Sprintf("fail count %d (migration-threshold is %d)", count, r.MigrationThreshold)
	default:
		return "failed " + Count(int(count), "time")
	}
}

// An Op is a resource's most recent non-monitor operation on one node.
type Op struct {
	Node, Task      string
	Key             string // unique to each execution of an operation
	At              time.Time
	Took            time.Duration
	Pending, Failed bool
}

func lastOps(root *etree.Element) map[string][]Op {
	out := map[string][]Op{}
	for n := range document.Children(document.Section(root, "status"), "node_state") {
		for r := range document.Children(document.At(n, "lrm", "lrm_resources"), "lrm_resource") {
			for e := range document.Children(r, "lrm_rsc_op") {
				task := document.Get(e, "operation")
				if task == "monitor" || !strings.HasSuffix(document.ID(e), "_last_0") {
					continue
				}
				ms, _ := value.Int(document.Get(e, "exec-time"))
				pending, id := document.Get(e, "op-status") == "-1", status.StripInstance(document.ID(r))
				out[id] = append(out[id], Op{
					Node: document.Get(n, "uname"), Task: task, Key: document.Get(e, "transition-key"), At: changedAt(e),
					Took:    time.Duration(ms) * time.Millisecond,
					Pending: pending,
					Failed:  !pending && document.Get(e, "rc-code") != "0",
				})
			}
		}
	}
	return out
}

func changedAt(op *etree.Element) time.Time {
	if seconds, _ := value.Int(document.Get(op, "last-rc-change")); seconds > 0 {
		return time.Unix(seconds, 0)
	}
	return time.Time{}
}
