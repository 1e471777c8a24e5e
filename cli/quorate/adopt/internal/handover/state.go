// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"fmt"
	"slices"
	"strings"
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

// A State is the state of a cluster according to its CIB.
type State struct {
	Text        string // the CIB as XML
	Maintenance bool

	root   *etree.Element
	now    time.Time
	result *sched.Result // the scheduler's result, computed as if maintenance mode were off
}

// Read validates a CIB and runs the scheduler on it.
func Read(text string, now time.Time) (*State, error) {
	root, lines, err := document.ParseLines([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("read the CIB: %w", err)
	}
	if faults := schema.Validate(root, lines); len(faults) > 0 {
		return nil, fmt.Errorf("the CIB is not valid: %v", faults[0])
	}
	s := &State{Text: text, Maintenance: options.Read(root, now).Bool("maintenance-mode"), root: root, now: now}
	s.result, err = s.schedule(nil)
	return s, err
}

// schedule runs the scheduler as if maintenance mode were off and the given primitives had target-role=Stopped.
func (s *State) schedule(stopped []string) (*sched.Result, error) {
	root := document.Clone(s.root)
	endMaintenance(root)
	for _, id := range stopped {
		setStopped(document.ByID(root, "primitive", id))
	}
	up, err := schema.Upgrade(root, schema.Newest())
	if err != nil {
		return nil, err
	}
	return sched.Schedule(sched.Input{CIB: up.CIB, Now: s.now})
}

func endMaintenance(root *etree.Element) {
	for pair := range document.All(document.Section(root, "crm_config"), "nvpair") {
		if document.Get(pair, "name") == "maintenance-mode" {
			document.Set(pair, "value", "false")
		}
	}
}

// Schema returns the name of the document's schema.
func (s *State) Schema() string { return document.Get(s.root, "validate-with") }

// Absent filters a list of node names, and returns the nodes that are offline, pending, unclean or unknown to the
// CIB.
func (s *State) Absent(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(name string) bool {
		n := s.result.Cluster.FindNode(name)
		return n != nil && n.Online && !n.Pending && !n.Unclean
	})
}

// Unjoined returns those of the nodes whose controller has not joined the cluster. Unlike [State.Absent], it does not
// count a node that the scheduler would fence, for example because a ticket has not been restored yet.
func (s *State) Unjoined(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(name string) bool {
		n := s.result.Cluster.FindNode(name)
		return n != nil && n.Online && !n.Pending
	})
}

// Actions lists what the cluster would do if maintenance mode were off. It omits actions
// on fence devices. A started fence device exists only in the memory of the cluster
// daemons, so it always has to be started again after a migration.
func (s *State) Actions() []string {
	devices := map[string]bool{}
	for _, r := range s.primitives() {
		devices[r.ID] = document.Get(r.XML, "class") == "stonith"
	}
	return simulate.Summary(slices.DeleteFunc(slices.Clone(s.result.Changes), func(c sched.Change) bool {
		return c.Verb == "" || c.Verb == "Leave" || c.Blocked || devices[c.Resource]
	}))
}

// Agents maps each agent, such as ocf:heartbeat:IPaddr2, to the nodes on which a resource with that agent is
// active.
func (s *State) Agents() map[string][]string {
	agents := map[string][]string{}
	for _, r := range s.primitives() {
		nodes := agents[agentName(r)]
		for _, n := range r.ActiveOn {
			nodes = append(nodes, n.Name)
		}
		agents[agentName(r)] = nodes
	}
	return agents
}

// Obstacles lists the problems that prevent a migration between corosync/Pacemaker and Quorate.
func (s *State) Obstacles() []string {
	out := s.dlmObstacles()
	for _, n := range s.result.Cluster.Nodes {
		if n.Remote && n.Online {
			out = append(out, n.Name+" is a remote or guest node, "+
				"and Pacemaker and Quorate each need their own remote daemon: stop the node, "+
				"and replace its daemon after the migration")
		}
	}
	if policy := options.Read(s.root, s.now).Text("no-quorum-policy"); policy == "suicide" || policy == "fence" {
		out = append(out, "no-quorum-policy="+policy+" could reset the nodes that stop last: "+
			"set no-quorum-policy=stop during the migration")
	}
	return out
}

// FencingObstacles lists the fence devices that Pacemaker uses and Quorate would not, because they are unsafe.
func (s *State) FencingObstacles() []string {
	if !s.result.Cluster.Options.FencingEnabled {
		return nil
	}
	return fencing.UnusedDevices(s.root, s.now)
}

// Remarks lists the settings that Quorate does not honor.
func (s *State) Remarks() []string {
	var out []string
	for _, p := range options.Problems(s.root, s.now) {
		if !strings.Contains(p.String(), suspendedPrefix) {
			out = append(out, p.String())
		}
	}
	return out
}

func (s *State) primitives() []*status.Resource {
	var out []*status.Resource
	for queue := slices.Clone(s.result.Cluster.Resources); len(queue) > 0; queue = append(queue[1:], queue[0].Children...) {
		if queue[0].Variant == status.Primitive {
			out = append(out, queue[0])
		}
	}
	return out
}

func agentName(r *status.Resource) string {
	parts := []string{document.Get(r.XML, "class"), document.Get(r.XML, "provider"), document.Get(r.XML, "type")}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ":")
}
