// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// A State is the state of a cluster according to its CIB.
type State struct {
	Text        string // the CIB as XML
	Maintenance bool

	root   *etree.Element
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
	managed := document.Clone(root)
	for pair := range document.All(document.Section(managed, "crm_config"), "nvpair") {
		if document.Get(pair, "name") == "maintenance-mode" {
			document.Set(pair, "value", "false")
		}
	}
	up, err := schema.Upgrade(managed, schema.Newest())
	if err != nil {
		return nil, err
	}
	s := &State{Text: text, Maintenance: options.Read(root, now).Bool("maintenance-mode"), root: root}
	s.result, err = sched.Schedule(sched.Input{CIB: up.CIB, Now: now})
	return s, err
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
	var out []string
	for _, r := range s.primitives() {
		if agentName(r) == "ocf:pacemaker:controld" || agentName(r) == "ocf:pacemaker:o2cb" {
			out = append(out, r.XMLID()+" is a lock manager that needs corosync's own libraries")
		}
	}
	for _, n := range s.result.Cluster.Nodes {
		if n.Remote && n.Online {
			out = append(out, n.Name+" is a remote or guest node, "+
				"and Pacemaker and Quorate each need their own remote daemon: stop the node, "+
				"and replace its daemon after the migration")
		}
	}
	for t := range document.All(s.root, "ticket_state") {
		if document.Get(t, "granted") == "true" && document.Get(t, "expires") != "" {
			out = append(out, "ticket "+document.ID(t)+" might expire during the migration, "+
				"while no cluster stack is running to stop the resources that depend on it: move the ticket to another site first")
		}
	}
	if policy := options.Read(s.root, s.result.Cluster.Now).Text("no-quorum-policy"); policy == "suicide" || policy == "fence" {
		out = append(out, "no-quorum-policy="+policy+" could reset the nodes that stop last: "+
			"set no-quorum-policy=stop during the migration")
	}
	if options.Read(s.root, s.result.Cluster.Now).Duration("stonith-watchdog-timeout") != 0 {
		out = append(out, "stonith-watchdog-timeout could reset a node and interrupt its services "+
			"while the node waits for the others to join: set the option to 0 during the migration")
	}
	return slices.Compact(out)
}

// Remarks lists the settings that Quorate does not honor.
func (s *State) Remarks() []string {
	var out []string
	for _, p := range options.Problems(s.root, s.result.Cluster.Now) {
		out = append(out, p.String())
	}
	return out
}

// Restore returns commands that copy tickets and transient node attributes, such as promotion
// scores and fail counts, from an earlier cluster status. Probes cannot rediscover these values.
// The commands do not overwrite a value that the current status already has.
func (s *State) Restore(earlier *State) [][]string {
	var commands [][]string
	now, then := s.transientAttributes(), earlier.transientAttributes()
	for _, k := range slices.SortedFunc(maps.Keys(then), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		if _, set := now[k]; !set && len(s.Absent(k[:1])) == 0 {
			commands = append(commands, []string{"attrd_updater", "--node=" + k[0], "--name=" + k[1], "--update=" + then[k]})
		}
	}
	for t := range document.All(earlier.root, "ticket_state") {
		if document.ByID(s.root, "ticket_state", document.ID(t)) == nil {
			text := "<status><tickets>" + string(document.Compact(t)) + "</tickets></status>"
			commands = append(commands, []string{"cibadmin", "--modify", "--scope=status", "--xml-text=" + text})
		}
	}
	return commands
}

// stackAttributes are the node attributes that are valid only until the cluster daemons
// stop. They are not restored after a migration.
var stackAttributes = []string{"#feature-set", "shutdown", "terminate", "probe_complete"}

// transientAttributes returns the transient attributes by node and name.
func (s *State) transientAttributes() map[[2]string]string {
	values := map[[2]string]string{}
	for node := range document.All(s.root, "node_state") {
		for pair := range document.All(node, "nvpair") {
			name, value := document.Get(pair, "name"), document.Get(pair, "value")
			if value != "" && !slices.Contains(stackAttributes, name) {
				values[[2]string{document.Get(node, "uname"), name}] = value
			}
		}
	}
	return values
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
