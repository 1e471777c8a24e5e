// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// Injections are the events to apply to the CIB before scheduling.
type Injections struct {
	// Quorum and Watchdog are the new values of have-quorum and have-watchdog. An empty value leaves the setting
	// unchanged. As in Pacemaker's crm_simulate, the Quorum field is ignored unless at least one other field is
	// set.
	Quorum, Watchdog                       string
	Up, Down, Fail                         []string
	Grant, Revoke, TicketStandby, TicketOn []string
	Ops                                    []string // operation results in the form RSC_OP_INTERVAL@NODE=RC
}

// ErrNoNode is returned for an event on a node that is not in the cluster.
var ErrNoNode = errors.New("simulate: there is no such node")

// Any reports whether there is anything to inject. The Quorum field is ignored.
func (i *Injections) Any() bool {
	return i.Watchdog != "" ||
		len(i.Up)+len(i.Down)+len(i.Fail)+len(i.Grant)+len(i.Revoke)+len(i.TicketStandby)+len(i.TicketOn)+len(i.Ops) > 0
}

// An injector applies injections to a CIB and reports each of them.
type injector struct {
	cib *etree.Element
	c   *status.Cluster
	now time.Time
	// If newNodes is true, an event on an unknown node adds that node to the configuration.
	newNodes    bool
	report      func(Item)
	reportError func(string)
}

// apply writes the injected events into the CIB and reports each one.
func (j *injector) apply(i *Injections) error {
	if i.Quorum != "" {
		j.report(settingChange{"quorum", i.Quorum})
		updateAttrs(j.cib, j.cib, "have-quorum", i.Quorum)
	}
	if i.Watchdog != "" {
		j.report(settingChange{"watchdog", i.Watchdog})
		setOption(j.cib, "have-watchdog", i.Watchdog)
	}
	if err := j.injectNodeEvents(i); err != nil {
		return err
	}
	for _, t := range []struct {
		list                []string
		action, attr, value string
	}{
		{i.Grant, "Granting", "granted", "true"},
		{i.Revoke, "Revoking", "granted", "false"},
		{i.TicketStandby, "Standby", "standby", "true"},
		{i.TicketOn, "Activating", "standby", "false"},
	} {
		for _, id := range t.list {
			j.report(ticketChange{t.action, id})
			updateAttrs(j.cib, ticketState(j.cib, id), t.attr, t.value)
		}
	}
	for _, spec := range i.Ops {
		if err := j.injectOperation(spec); err != nil {
			return err
		}
	}
	return nil
}

// injectNodeEvents brings nodes up, takes them down or makes them fail.
func (j *injector) injectNodeEvents(i *Injections) error {
	for _, t := range []struct {
		list   []string
		action string
		up     bool
	}{{i.Up, "Online", true}, {i.Down, "Offline", false}, {i.Fail, "Failing", true}} {
		for _, name := range t.list {
			j.report(nodeChange{t.action, name})
			e, err := j.nodeState(name)
			if err != nil {
				return err
			}
			state := nodeStateAttrs(t.up, "crm_simulate")
			if t.action == "Failing" {
				state[1] = "false" // the value of the in_ccm attribute
			}
			updateAttrs(j.cib, e, state...)
			if t.action == "Offline" {
				dropHistory(j.cib, e)
			}
		}
	}
	return nil
}

// nodeState returns the node_state element of a node, creating it if necessary.
func (j *injector) nodeState(name string) (*etree.Element, error) {
	if n := j.c.FindNode(name); n != nil {
		name = n.Name // use the configured capitalization
	}
	if j.newNodes {
		nodes := document.Section(j.cib, "nodes")
		if document.ChildWith(nodes, "node", "uname", name) == nil {
			document.Add(nodes, "node", "id", name, "uname", name)
			bumpEpoch(j.cib)
		}
	}
	uuid := ""
	if document.ChildWith(document.Child(j.cib, "status"), "node_state", "uname", name) == nil {
		if n := document.ChildWith(document.Section(j.cib, "nodes"), "node", "uname", name); n != nil {
			uuid = document.ID(n)
		} else if n := j.c.FindNode(name); n != nil {
			uuid = string(n.ID)
		} else {
			return nil, fmt.Errorf("%w: %s", ErrNoNode, name)
		}
	}
	return NodeState(j.cib, name, uuid), nil
}

func setOption(cib *etree.Element, name, value string) {
	config := document.Section(cib, "crm_config")
	for p := range document.All(config, "nvpair") {
		if document.Get(p, "name") == name {
			if document.Get(p, "value") != value {
				document.Set(p, "value", value)
				bumpEpoch(cib)
			}
			return
		}
	}
	const bootstrap = "cib-bootstrap-options"
	set := document.ChildWith(config, "cluster_property_set", "id", bootstrap)
	if set == nil {
		set = document.Add(config, "cluster_property_set", "id", bootstrap)
	}
	document.Add(set, "nvpair", "id", bootstrap+"-"+name, "name", name, "value", value)
	bumpEpoch(cib)
}

func ticketState(cib *etree.Element, id string) *etree.Element {
	st := document.Child(cib, "status")
	if st == nil {
		st = document.Add(cib, "status")
	}
	list := document.Child(st, "tickets")
	if list == nil {
		list = document.Add(st, "tickets")
	}
	if t := document.ChildWith(list, "ticket_state", "id", id); t != nil {
		return t
	}
	return document.Add(list, "ticket_state", "id", id)
}

// splitSpec parses a specification of the form RSC_OP_INTERVAL@NODE=RC. It also returns how many of
// the three fields it found.
func splitSpec(spec string) (key, node string, rc, fields int) {
	key, rest, ok := strings.Cut(spec, "@")
	if key == "" {
		return "", "", 0, 0
	}
	node, code, hasCode := strings.Cut(rest, "=")
	if !ok || node == "" {
		return key, "", 0, 1
	}
	if !hasCode {
		return key, node, 0, 2
	}
	if _, err := fmt.Sscanf(code, "%d", &rc); err != nil {
		return key, node, 0, 2
	}
	return key, node, rc, 3
}

// injectOperation injects the result of one operation. An invalid specification is reported
// and skipped.
func (j *injector) injectOperation(spec string) error {
	j.report(opSpec(spec))
	key, node, rc, fields := splitSpec(spec)
	if fields != 3 {
		j.reportError(fmt.Sprintf("Invalid operation spec: %s.  Only found %d fields", spec, fields))
		return nil
	}
	rsc, task, interval, err := graph.ParseOpKey(key)
	if err != nil {
		j.reportError(fmt.Sprintf("Invalid operation key in %s: expected RSC_OP_INTERVAL", spec))
		return nil //nolint:nilerr // the error was reported, and the simulation continues
	}
	r := j.c.FindResource(rsc, status.MatchHistory)
	if r == nil {
		j.reportError("Invalid resource name: " + rsc)
		return nil
	}
	n, err := j.nodeState(node)
	if err != nil {
		return err
	}
	fatal := task == "stop" || task == "start" && j.c.Options.StartFailureIsFatal
	j.recordFailure(n, rsc, task, interval, rc, fatal)
	h, call := newNodeHistory(n).resource(rsc, &graph.Primitive{
		ID: rsc, Class: document.Get(r.XML, "class"),
		Provider: document.Get(r.XML, "provider"), Type: document.Get(r.XML, "type"),
	})
	Record(h, Op{
		Resource: document.ID(h), Task: task, IntervalMS: interval, RC: rc, CallID: call, Node: node, At: j.now,
		Reason: "Simulated action result",
	})
	bumpNumUpdates(j.cib)
	return nil
}

// recordFailure updates a node's fail-count and last-failure attributes for a failed operation.
func (j *injector) recordFailure(n *etree.Element, rsc, task string, interval uint, rc int, fatal bool) {
	if rc == 0 || rc == 7 && interval == 0 {
		return
	}
	for _, a := range failureAttrs(n, rsc, task, interval, fatal, j.now) {
		setAttr(n, a.name, a.value)
		j.report(a)
	}
}
