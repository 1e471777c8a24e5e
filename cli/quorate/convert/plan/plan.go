// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"
)

// A Plan describes a converted cluster. The zero value is ready to be filled in.
type Plan struct {
	Messages []Message
	// The Obstacle field says why the converted configuration cannot be installed on this machine, or
	// is empty if it can be. An obstacle does not prevent printing the configuration.
	Obstacle string

	Nodes []Node
	Ring  Settings // corosync.conf settings, named by their dotted paths
	Port  int      // the port of all links; 0 means the default
	Key   []byte   // nil if the files contain no secret

	Options  Settings
	Services []*Service
	Clones   []*Resource
	Fences   []*Fence
	Levels   []FenceLevel
	Slots    int // Slots is the utilization capacity of each node, or 0 for no limit. A normal service uses one slot.
	// The Existing field holds the old cluster's CIB, if it had one. That CIB is then used instead of
	// a generated one.
	Existing *etree.Element

	ids idSet
}

// A Setting holds a name, a value, and the reason why the conversion chose that value.
type Setting struct{ Name, Value, Why string }

// Settings is a list of settings in the order in which they were first set.
type Settings []Setting

// Set adds or replaces a setting. It does nothing if the value is empty.
func (s *Settings) Set(name string, value any, why string) {
	next := Setting{name, fmt.Sprint(value), why}
	if d, ok := value.(time.Duration); ok {
		next.Value = Duration(d)
	}
	switch i := slices.IndexFunc(*s, func(x Setting) bool { return x.Name == name }); {
	case next.Value == "":
	case i >= 0:
		(*s)[i] = next
	default:
		*s = append(*s, next)
	}
}

// Get returns a setting's value, or "".
func (s *Settings) Get(name string) string {
	for _, x := range *s {
		if x.Name == name {
			return x.Value
		}
	}
	return ""
}

// Duration formats a duration for the CIB.
func Duration(d time.Duration) string {
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

// A Node is a member of the cluster.
type Node struct {
	Name, Why string
	ID, Votes int
	Links     Settings // the node's ringN_addr settings in corosync.conf
}

// AddLink adds an address to the node. The first call sets ring0_addr, the second sets
// ring1_addr, and so on.
func (n *Node) AddLink(address, why string) {
	n.Links.Set(fmt.Sprintf("ring%d_addr", len(n.Links)), address, why)
}

// A Resource is a primitive.
type Resource struct {
	ID, Why               string
	Class, Provider, Type string
	Description           string
	Params, Meta          Settings
	Start, Stop, Monitor  Op
}

// An Op is an operation of a resource. An operation without a timeout is omitted from the CIB.
type Op struct {
	Interval, Timeout time.Duration
	OnFail            string
}

// OCF returns a resource that uses the named ocf:heartbeat agent.
func OCF(agent string) *Resource { return &Resource{Class: "ocf", Provider: "heartbeat", Type: agent} }

// Watch adds a monitor with the given interval, and sets the same timeout for start, stop and
// monitor.
func (r *Resource) Watch(interval, timeout time.Duration) {
	r.Start.Timeout, r.Stop.Timeout, r.Monitor.Timeout, r.Monitor.Interval = timeout, timeout, timeout, interval
}

// A Service is a group of resources that run on one node and start in order.
type Service struct {
	ID, Why   string
	Placement string // a description for the summary
	Members   []*Resource
	Meta      Settings
	Locations []Location
	After     string // the ID of a service that must start before this one
	Soft      bool   // if true, this service keeps running when the service in After stops
	Slots     int
	Needs     *Resource // one of the plan's Clones, which must run on the node before the service starts there
}

// A Location is a location constraint. If Node is set, the score applies to that node. Otherwise
// the score applies to every node whose attribute matches Attribute, Operation and Value.
type Location struct {
	Score, Why                  string
	Node                        string
	Attribute, Operation, Value string
}

// A Fence is a fence device, with the constraints that keep it off certain nodes.
type Fence struct {
	Resource
	Locations []Location
}

// A FenceLevel is one way to fence a node: all of its devices must succeed.
type FenceLevel struct {
	Target, Why string
	Index       int
	Devices     []string
}

// ID joins its arguments into an XML ID that the plan has not used yet.
func (p *Plan) ID(words ...string) string {
	if p.ids == nil {
		p.ids = idSet{}
	}
	return p.ids.next(words...)
}

// An idSet counts how often each ID has been requested.
type idSet map[string]int

func (s idSet) next(words ...string) string {
	letter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r == '_' }
	base := strings.Join(strings.FieldsFunc(strings.Join(words, " "), func(r rune) bool {
		return !letter(r) && !strings.ContainsRune("0123456789.-", r)
	}), "-")
	if base == "" || !letter(rune(base[0])) {
		base = "_" + base
	}
	id := base
	for s[id] > 0 {
		s[base]++
		id = fmt.Sprintf("%s-%d", base, s[base])
	}
	s[id] = 1
	return id
}

// Names returns the names of the nodes.
func (p *Plan) Names() []string {
	var names []string
	for _, n := range p.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// Summary describes the resulting cluster for the user.
func (p *Plan) Summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Nodes: %s\n", strings.Join(p.Names(), ", "))
	if p.Existing != nil {
		return b.String() + "Services and fencing: as in the existing CIB\n"
	}
	for _, s := range p.Services {
		var ids []string
		for _, r := range s.Members {
			ids = append(ids, r.ID)
		}
		fmt.Fprintf(&b, "Service %s: %s; %s\n", s.ID, strings.Join(ids, ", then "), s.Placement)
	}
	for _, r := range p.Clones {
		fmt.Fprintf(&b, "On each node: %s\n", r.ID)
	}
	for _, f := range p.Fences {
		fmt.Fprintf(&b, "Fencing: %s (%s) for %s\n", f.ID, f.Type,
			cmp.Or(f.Params.Get("pcmk_host_list"), "the nodes that the device reports"))
	}
	if len(p.Fences) == 0 {
		b.WriteString("Fencing: none\n")
	}
	return b.String()
}
