// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/diskkeys"
	"github.com/quorate/quorate/crmd/step"
)

const (
	timerKeys = "disk keys"
	// keysPause is the time between two attempts to bring the CIB up to date with this node's keys.
	keysPause = 2 * time.Second
)

// diskKeys holds this node's reservation keys; see package [diskkeys].
type diskKeys struct {
	positions  map[string]int             // see [step.NodeList]
	registered diskkeys.Record            // nil until the node has joined or has been unfenced
	pending    map[string]diskkeys.Record // the keys that running agents are registering, by run ID
	nextAt     time.Duration              // the earliest time for the next write
}

// SetNodeList handles a change of the nodelist.
func (l *Node) SetNodeList(list step.NodeList) { l.keys.positions = list.Positions }

// checkKey returns an error if a fencing would revoke another key than the one that its target has registered.
func (l *Node) checkKey(a step.RunFence) error {
	n := l.Peers.ByName(a.Run.Target)
	if n == nil || a.Run.Action == "on" {
		return nil
	}
	key := diskkeys.Of(a.Device, a.Run.Target, l.keys.positions)
	return diskkeys.Read(l.NodeState(n.UUID())).Check(a.Device.ID, n.Name, key)
}

// beginRegistration notes the key that an agent is about to register for this node, if there is one.
func (l *Node) beginRegistration(a step.RunFence) {
	key := diskkeys.Of(a.Device, a.Run.Target, l.keys.positions)
	if key != "" && a.Run.Action == "on" && strings.EqualFold(a.Run.Target, l.name) {
		l.keys.pending[a.Run.ID] = diskkeys.Record{a.Device.ID: key}
	}
}

// endRegistration records the key that a successful agent has registered, and forgets the keys of deleted devices.
func (l *Node) endRegistration(runID string, err error) {
	added := l.keys.pending[runID]
	delete(l.keys.pending, runID)
	if added == nil || err != nil {
		return
	}
	maps.DeleteFunc(l.registeredKeys(), func(id string, _ diskkeys.Key) bool {
		return document.ByID(document.Section(l.Root, "resources"), "primitive", id) == nil
	})
	maps.Copy(l.registeredKeys(), added)
	l.writeKeys()
}

// registeredKeys returns this node's keys. A new controller takes them from the CIB.
func (l *Node) registeredKeys() diskkeys.Record {
	if l.keys.registered == nil {
		l.keys.registered = diskkeys.Read(l.NodeState(l.uuid))
	}
	return l.keys.registered
}

// syncKeys restores this node's keys if the CIB has lost them. It also requests a new unfencing if a key has changed
// with the nodelist, because the scheduler notices only changes of parameters.
func (l *Node) syncKeys() {
	if !l.Joined() || l.Root == nil || l.leaving || l.fenced || len(l.registeredKeys()) == 0 || l.Now.Mono < l.keys.nextAt {
		return
	}
	if !maps.Equal(l.keys.registered, diskkeys.Read(l.NodeState(l.uuid))) {
		l.writeKeys()
	}
	current := diskkeys.AtPosition(l.name, l.keys.positions)
	for _, id := range slices.Sorted(maps.Keys(l.keys.registered)) {
		if key := l.keys.registered[id]; !key.IsPositional() || current == "" || key == current || !l.isShownUnfenced() {
			continue
		}
		l.pauseKeys()
		usesPosition := func(d fencing.Device) bool { return d.ID == id && diskkeys.Of(d, l.name, l.keys.positions) == current }
		if slices.ContainsFunc(l.unfencingDevices(), usesPosition) {
			l.Log(step.Warn, "this node has to be unfenced again, because its key has changed with its position in the nodelist; "+
				"set key_value=hash to avoid that", "device", id)
			l.Emit(step.Attr{Token: l.NextToken(), Up: cib.AttrUpdate{Node: l.name, Name: "#node-unfenced", Value: "0"}})
		}
	}
}

func (l *Node) writeKeys() {
	l.pauseKeys()
	l.ownWrite(statusUpdate(document.New("node_state", "id", l.uuid, diskkeys.Attr, l.keys.registered.String())), nil)
}

func (l *Node) pauseKeys() {
	l.keys.nextAt = l.Now.Mono + keysPause
	l.Emit(step.SetTimer{Name: timerKeys, At: l.keys.nextAt})
}
