// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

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
	"github.com/quorate/quorate/crmd/view"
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

// The type keys holds this node's reservation keys; see package [diskkeys].
type keys struct {
	*view.Cluster

	positions  map[string]int          // see [step.NodeList]
	registered diskkeys.Record         // nil until the node has joined or has been unfenced
	pending    map[string]diskkeys.Use // the keys that running agents are registering, by run ID
	configured []diskkeys.Use          // the cached result of [keys.configuredKeys], or nil
	hasAsked   bool                    // the CIB has shown this node's request for a new unfencing
	nextAt     time.Duration           // the earliest time for the next write
}

// checkKey returns an error if a fence device would revoke the wrong disk reservation key. The right key is the
// one that the target has registered.
func (k *keys) checkKey(d fencing.Device, target string) error {
	if n := k.Peers.ByName(target); n != nil {
		if err := diskkeys.Read(k.NodeState(n.UUID())).Check(diskkeys.UseOf(d, target, k.positions)); err != nil {
			return fmt.Errorf("device %s cannot cut off %s, because %w", d.ID, target, err)
		}
	}
	return nil
}

// checkKeyOfRun is like [keys.checkKey] for an order to run a device.
func (k *keys) checkKeyOfRun(a step.RunFence) error {
	if a.Run.Action == "on" {
		return nil
	}
	hasKey := diskkeys.UseOf(a.Device, a.Run.Target, k.positions).Key != ""
	if hasKey && document.At(k.Root, "status", "node_state") == nil {
		return fmt.Errorf("%s cannot check the reservation key of %s until the local cibd has synchronized", k.Cfg.Name, a.Run.Target)
	}
	if err := k.checkKey(a.Device, a.Run.Target); err != nil {
		return fmt.Errorf("%w; switch the node off, and run stonith_admin --confirm %s", err, a.Run.Target)
	}
	return nil
}

// beginRegistration is called before a fence agent starts. If the agent is about to register a disk reservation
// key for this node, the method records that key.
func (k *keys) beginRegistration(a step.RunFence) {
	use := diskkeys.UseOf(a.Device, a.Run.Target, k.positions)
	if use.Key != "" && a.Run.Action == "on" && strings.EqualFold(a.Run.Target, k.Cfg.Name) {
		k.pending[a.Run.ID] = use
		k.registeredKeys().Begin(use)
		k.writeKeys()
	}
}

// endRegistration handles the end of a device run. If the run was an unfencing and succeeded, it records the key
// that the agent has registered.
func (k *keys) endRegistration(runID string, err error) {
	if use, ok := k.pending[runID]; ok && err == nil {
		k.registeredKeys().Complete(use, k.configuredKeys())
		k.writeKeys()
	}
	delete(k.pending, runID)
}

// registeredKeys returns this node's keys. A new controller takes them from the CIB.
func (k *keys) registeredKeys() diskkeys.Record {
	if k.registered == nil {
		k.registered = diskkeys.Read(k.NodeState(k.UUID()))
	}
	return k.registered
}

// configuredKeys returns the keys that the fence devices would now use for this node.
func (k *keys) configuredKeys() []diskkeys.Use {
	if k.configured == nil {
		k.configured = []diskkeys.Use{}
		for _, d := range k.Devices(k.Cfg.Name) {
			if can, _ := d.Targets(k.Cfg.Name); can {
				k.configured = append(k.configured, diskkeys.UseOf(d, k.Cfg.Name, k.positions))
			}
		}
	}
	return k.configured
}

// syncKeys repairs the CIB's record of this node's registered reservation keys if that record is missing or wrong. If
// the keys do not match the configuration of the fence devices, syncKeys requests an unfencing of this node. It makes
// the request only once, because each unfencing restarts resources.
func (k *keys) syncKeys() {
	if !k.HasJoined || k.Root == nil || k.IsLeaving || k.IsFenced || len(k.registeredKeys()) == 0 {
		return
	}

	isOutdated := k.registered.NeedsUnfencing(k.configuredKeys())
	k.hasAsked = isOutdated && (k.hasAsked || k.Seen.Attr(k.UUID(), "#digests-all") == noDigest)
	switch {
	case k.Now.Mono < k.nextAt:
	case !maps.Equal(k.registered, diskkeys.Read(k.NodeState(k.UUID()))):
		k.writeKeys()
	case isOutdated && !k.hasAsked && isShownUnfenced(k.Cluster) && !k.Fences.IsPending(k.Cfg.Name):
		k.pauseKeys()
		k.requestUnfencing()
	}
}

// requestUnfencing makes the scheduler unfence this node. It does nothing if the scheduler will unfence the node
// anyway because a device has changed.
func (k *keys) requestUnfencing() {
	c, err := status.Unpack(k.Root, status.Settings{Now: k.Now.Wall})
	if err != nil {
		return
	}
	n := c.FindNode(k.Cfg.Name)
	hasChanged := func(r *status.Resource) bool { return c.UnfencingDigest(r, n).Result == status.DigestChanged }
	if n == nil || slices.ContainsFunc(c.UnfencingDevices(), hasChanged) {
		return
	}
	k.Log(step.Warn, "this node has to be unfenced again, because the reservation key that it registered is not "+
		"the key that the fence devices would revoke", "keys", k.registered.String())
	for _, name := range []string{"#digests-secure", "#digests-all"} {
		k.Emit(step.Attr{Token: k.NextToken(), Up: cib.AttrUpdate{Node: k.Cfg.Name, Name: name, Value: noDigest}})
	}
}

func (k *keys) writeKeys() {
	k.pauseKeys()
	k.WriteOwnState(diskkeys.Attr, k.registered.String())
}

func (k *keys) pauseKeys() {
	k.nextAt = k.Now.Mono + keysPause
	k.Emit(step.SetTimer{Name: timerKeys, At: k.nextAt})
}
