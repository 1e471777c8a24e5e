// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file tracks which nodes have no armed watchdog. Each node records that in its node_state, but
// the status section can be erased and does not survive a restart of the cluster.

// unarmedAttr is a permanent node attribute. It is set while a node may run resources although its
// watchdog is not armed, for example after its stack was stopped in maintenance mode.
const unarmedAttr = "watchdog-unarmed"

// A watchdogState is what a node has recorded about its watchdog.
type watchdogState struct {
	armed time.Duration // the watchdog's timeout, or 0 if it is not armed
	lease time.Duration
}

// rememberWatchdogs reads from the CIB the watchdog state of each node that has joined.
func (l *Node) rememberWatchdogs() {
	if l.watchdog.knownStates == nil {
		l.watchdog.knownStates = map[string]watchdogState{}
	}
	for state := range document.Children(document.Section(l.Root, "status"), "node_state") {
		if fencing.Armed(state) > 0 || document.Child(state, "lrm") != nil {
			l.watchdog.knownStates[document.ID(state)] = watchdogState{armed: fencing.Armed(state), lease: fencing.Lease(state)}
		}
	}
}

// lacksWatchdog reports whether a node is known to have no armed watchdog. A node about
// which nothing is known is assumed to have a watchdog. Otherwise it could never be fenced
// when the cluster starts.
func (l *Node) lacksWatchdog(uuid string) bool {
	if fencing.Armed(l.NodeState(uuid)) > 0 {
		return false
	}
	state, known := l.watchdog.knownStates[uuid]
	return known && state.armed == 0 || l.unarmedSet(uuid) != nil
}

func unarmedSetID(uuid string) string { return "nodes-" + uuid + "-" + unarmedAttr }

// unarmedSet returns the attribute set that holds a node's unarmedAttr, or nil.
func (l *Node) unarmedSet(uuid string) *etree.Element {
	nodes := document.Section(l.Root, "nodes")
	if nodes == nil {
		return nil
	}
	return document.ByID(nodes, "instance_attributes", unarmedSetID(uuid))
}

// storeUnarmed sets or deletes this node's unarmedAttr if it is out of date.
func (l *Node) storeUnarmed() {
	w := &l.watchdog
	stored := l.unarmedSet(l.uuid) != nil
	wanted := w.armed == 0 && (w.note != "" || stored) && l.anyActive()
	if wanted == stored || l.joined == 0 || !l.Quorum.Quorate || len(l.writes) >= maxHeld {
		return
	}
	id := unarmedSetID(l.uuid)
	if !wanted {
		xpath := "/cib/configuration/nodes/node/instance_attributes[@id='" + id + "']"
		l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: xpath}, nil)
		return
	}
	node := document.New("node", "id", l.uuid)
	set := document.Add(node, "instance_attributes", "id", id)
	document.Add(set, "nvpair", "id", id+"-value", "name", unarmedAttr, "value", "true")
	l.ownWrite(cib.Request{Op: cib.OpModify, Section: "nodes", Data: document.Compact(node)}, nil)
}
