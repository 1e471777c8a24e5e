// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/diskkeys"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

const (
	timerKeys = "disk keys"
	// keysPause is the time between two attempts to bring the CIB up to date with this node's keys.
	keysPause = 2 * time.Second
	// noDigest is a placeholder that this node writes over the parameter digests of its last unfencing. The value
	// matches no real digest, so the scheduler unfences the node again.
	noDigest = "none"
)

// diskKeys holds this node's reservation keys; see package [diskkeys].
type diskKeys struct {
	positions  map[string]int          // see [step.NodeList]
	registered diskkeys.Record         // nil until the node has joined or has been unfenced
	pending    map[string]diskkeys.Use // the keys that running agents are registering, by run ID
	configured []diskkeys.Use          // the cached result of [Node.configuredKeys], or nil
	hasAsked   bool                    // the CIB has shown this node's request for a new unfencing
	nextAt     time.Duration           // the earliest time for the next write
}

// SetNodeList handles a change of the nodelist.
func (l *Node) SetNodeList(list step.NodeList) {
	l.keys.positions, l.keys.configured = list.Positions, nil
}

// checkKey returns an error if a fence device would revoke the wrong disk reservation key. The right key is the
// one that the target has registered.
func (l *Node) checkKey(d fencing.Device, target string) error {
	if n := l.Peers.ByName(target); n != nil {
		if err := diskkeys.Read(l.NodeState(n.UUID())).Check(diskkeys.UseOf(d, target, l.keys.positions)); err != nil {
			return fmt.Errorf("device %s cannot cut off %s, because %w", d.ID, target, err)
		}
	}
	return nil
}

// checkKeyOfRun is like [Node.checkKey] for an order to run a device.
func (l *Node) checkKeyOfRun(a step.RunFence) error {
	if a.Run.Action == "on" {
		return nil
	}
	hasKey := diskkeys.UseOf(a.Device, a.Run.Target, l.keys.positions).Key != ""
	if hasKey && document.At(l.Root, "status", "node_state") == nil {
		return fmt.Errorf("%s cannot check the reservation key of %s until the local cibd has synchronized", l.name, a.Run.Target)
	}
	if err := l.checkKey(a.Device, a.Run.Target); err != nil {
		return fmt.Errorf("%w; switch the node off, and run stonith_admin --confirm %s", err, a.Run.Target)
	}
	return nil
}

// beginRegistration is called before a fence agent starts. If the agent is about to register a disk reservation
// key for this node, the method records that key.
func (l *Node) beginRegistration(a step.RunFence) {
	use := diskkeys.UseOf(a.Device, a.Run.Target, l.keys.positions)
	if use.Key != "" && a.Run.Action == "on" && strings.EqualFold(a.Run.Target, l.name) {
		l.keys.pending[a.Run.ID] = use
		l.registeredKeys().Begin(use)
		l.writeKeys()
	}
}

// endRegistration handles the end of a device run. If the run was an unfencing and succeeded, it records the key
// that the agent has registered.
func (l *Node) endRegistration(runID string, err error) {
	if use, ok := l.keys.pending[runID]; ok && err == nil {
		l.registeredKeys().Complete(use, l.configuredKeys())
		l.writeKeys()
	}
	delete(l.keys.pending, runID)
}

// registeredKeys returns this node's keys. A new controller takes them from the CIB.
func (l *Node) registeredKeys() diskkeys.Record {
	if l.keys.registered == nil {
		l.keys.registered = diskkeys.Read(l.NodeState(l.uuid))
	}
	return l.keys.registered
}

// configuredKeys returns the keys that the fence devices would now use for this node.
func (l *Node) configuredKeys() []diskkeys.Use {
	if l.keys.configured == nil {
		l.keys.configured = []diskkeys.Use{}
		for _, d := range l.Devices(l.name) {
			if can, _ := d.Targets(l.name); can {
				l.keys.configured = append(l.keys.configured, diskkeys.UseOf(d, l.name, l.keys.positions))
			}
		}
	}
	return l.keys.configured
}

// syncKeys repairs the CIB's record of this node's registered reservation keys if that record is missing or wrong. If
// the keys do not match the configuration of the fence devices, syncKeys requests an unfencing of this node. It makes
// the request only once, because each unfencing restarts resources.
func (l *Node) syncKeys() {
	if !l.Joined() || l.Root == nil || l.leaving || l.fenced || len(l.registeredKeys()) == 0 {
		return
	}
	k := &l.keys
	isOutdated := k.registered.NeedsUnfencing(l.configuredKeys())
	k.hasAsked = isOutdated && (k.hasAsked || l.Seen.Attr(l.uuid, "#digests-all") == noDigest)
	switch {
	case l.Now.Mono < k.nextAt:
	case !maps.Equal(k.registered, diskkeys.Read(l.NodeState(l.uuid))):
		l.writeKeys()
	case isOutdated && !k.hasAsked && l.isShownUnfenced() && !l.Fences.IsPending(l.name):
		l.pauseKeys()
		l.requestUnfencing()
	}
}

// requestUnfencing makes the scheduler unfence this node. It does nothing if the scheduler will unfence the node
// anyway because a device has changed.
func (l *Node) requestUnfencing() {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return
	}
	n := c.FindNode(l.name)
	hasChanged := func(r *status.Resource) bool { return c.UnfencingDigest(r, n).Result == status.DigestChanged }
	if n == nil || slices.ContainsFunc(c.UnfencingDevices(), hasChanged) {
		return
	}
	l.Log(step.Warn, "this node has to be unfenced again, because the reservation key that it registered is not "+
		"the key that the fence devices would revoke", "keys", l.keys.registered.String())
	for _, name := range []string{"#digests-secure", "#digests-all"} {
		l.Emit(step.Attr{Token: l.NextToken(), Up: cib.AttrUpdate{Node: l.name, Name: name, Value: noDigest}})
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
