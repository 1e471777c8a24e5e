// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// stackAttributes are the node attributes that are valid only until the cluster daemons
// stop. They are not restored after a migration.
var stackAttributes = []string{"#feature-set", "shutdown", "terminate", "probe_complete"}

// An attribute identifies a transient node attribute by its node and its name.
type attribute [2]string

// RestoreAttributes returns commands that copy transient node attributes, such as promotion
// scores and fail counts, from an earlier cluster status. Probes cannot rediscover these values.
// The commands do not overwrite a value that the current status already has.
func (s *State) RestoreAttributes(earlier *State) [][]string {
	var commands [][]string
	then := earlier.transientAttributes()
	for _, k := range s.missingAttributes(then) {
		if len(s.Unjoined(k[:1])) == 0 {
			commands = append(commands, []string{"attrd_updater", "--node=" + k[0], "--name=" + k[1], "--update=" + then[k]})
		}
	}
	return commands
}

func (s *State) missingAttributes(then map[attribute]string) []attribute {
	now := s.transientAttributes()
	keys := slices.SortedFunc(maps.Keys(then), func(a, b attribute) int { return slices.Compare(a[:], b[:]) })
	return slices.DeleteFunc(keys, func(k attribute) bool { return now[k] != "" })
}

func (s *State) transientAttributes() map[attribute]string {
	values := map[attribute]string{}
	for node := range document.All(s.root, "node_state") {
		for pair := range document.All(node, "nvpair") {
			name, value := document.Get(pair, "name"), document.Get(pair, "value")
			if value != "" && !slices.Contains(stackAttributes, name) {
				values[attribute{document.Get(node, "uname"), name}] = value
			}
		}
	}
	return values
}

// Continue returns the state to restore at the end of a migration that has been interrupted. The earlier state is the
// one that the interrupted run saved. The result has the current status, because that may have changed since. It takes
// from the earlier state whatever the interrupted run has not restored yet, and whether maintenance mode was off.
func (s *State) Continue(earlier *State) (*State, error) {
	root := document.Clone(s.root)
	if !earlier.Maintenance {
		endMaintenance(root)
	}
	status, then := child(root, "status"), earlier.transientAttributes()
	for _, k := range s.missingAttributes(then) {
		node := document.ChildWith(status, "node_state", "uname", k[0])
		if node == nil {
			node = document.Add(status, "node_state", "id", k[0], "uname", k[0])
		}
		set := child(child(node, "transient_attributes"), "instance_attributes")
		document.Add(set, "nvpair", "id", "adopt-"+k[0]+"-"+k[1], "name", k[1], "value", then[k])
	}
	for old := range document.All(earlier.root, "ticket_state") {
		ticket := document.ByID(status, "ticket_state", document.ID(old))
		if ticket == nil {
			ticket = document.Add(child(status, "tickets"), "ticket_state")
		}
		for _, a := range old.Attr {
			// Keep the fact that booth had granted the ticket, which LostTickets needs. The grant is never restored.
			if _, set := document.Lookup(ticket, a.Key); !set || a.Key == "granted" && isLeased(old) && isGranted(old) {
				document.Set(ticket, a.Key, a.Value)
			}
		}
	}
	return Read(string(document.Format(root)), s.now)
}

// child returns the first child with the given tag, and creates it if there is none.
func child(parent *etree.Element, tag string) *etree.Element {
	if e := document.Child(parent, tag); e != nil {
		return e
	}
	return document.Add(parent, tag)
}
