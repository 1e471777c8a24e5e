// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package diskkeys tracks the keys with which nodes have registered on shared disks.
//
// The agents fence_scsi and fence_mpath derive a node's key from the current configuration. They consider a
// fencing successful if the derived key is absent from the disk. A configuration change can alter the derived key
// after the node has registered its old key. A fencing would then report success although the node keeps its disk
// access, and might even revoke the access of another node. Each node therefore records its registered keys in the
// CIB, so that the cluster can refuse such a fencing.
package diskkeys

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/fenceparam"
)

// Attr is the node_state attribute that stores a [Record]. Unlike a transient attribute, Attr is kept when the
// node is lost or fenced, because a key stays on the disk even when the machine is switched off.
const Attr = "disk_keys"

// A Key identifies a node's reservation key. The value is either the literal key or a description of how the agent
// derives the key.
type Key string

const (
	positionPrefix = "position-"
	// unknown is recorded in place of a node's key if an unfencing with a new key has begun and has not succeeded
	// yet.
	unknown Key = "unknown"
	// unknownPosition is a placeholder for a node's key. It is recorded if the node moves to another position in the
	// nodelist and is then unfenced. The key is derived from the position, so the node's new key used to belong to
	// another node. If that key already holds the disk reservation, fence_scsi silently skips the registration. It is
	// therefore unknown whether the unfencing registered the new key.
	unknownPosition = positionPrefix + unknown
)

func (k Key) isPositional() bool { return strings.HasPrefix(string(k), positionPrefix) }

// A Use describes what a fence device registers or revokes for one node: a key and a list of disks.
type Use struct {
	Key   Key
	Disks []string
}

// UseOf returns the key and the disks that a device would use to fence or unfence a node. It returns the zero
// value if the device uses no keys. It also returns the zero value if the key depends on the node's position in
// the nodelist and that position is unknown.
func UseOf(d fencing.Device, node string, positions map[string]int) Use {
	disks := fenceparam.ReservedDisks(d.Agent, d.Params)
	if len(disks) == 0 {
		return Use{}
	}
	args := arguments(d, node)
	switch at, isListed := positions[node]; {
	case args["key"] != "" || d.Agent == "fence_mpath":
		return Use{Key(strings.ToLower(cmp.Or(args["key"], args["port"], args["plug"]))), disks}
	case cmp.Or(args["key_value"], args["key-value"]) == "hash":
		return Use{Key("hash-of-" + node), disks}
	case isListed:
		return Use{Key(positionPrefix + strconv.Itoa(at)), disks}
	}
	return Use{}
}

// arguments returns the arguments that a device's agent would receive for a node.
func arguments(d fencing.Device, node string) map[string]string {
	// The error can be ignored here, because the same error would prevent the agent from running at all.
	input, _ := fence.Input(fence.Call{Params: d.Params, Target: node}, d.Options, fence.Info{Undescribed: true})
	args := map[string]string{}
	for line := range strings.Lines(string(input)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		args[name] = value
	}
	return args
}

// A Record holds the key that a node has registered on each disk. A node has only one key on a disk.
type Record map[string]Key

// Read returns the record in a node_state element, without any malformed entries. The record is never nil.
func Read(state *etree.Element) Record {
	values, _ := url.ParseQuery(document.Get(state, Attr))
	r := Record{}
	for disk := range values {
		r[disk] = Key(values.Get(disk))
	}
	return r
}

// String returns the record as the value of [Attr].
func (r Record) String() string {
	values := url.Values{}
	for disk, key := range r {
		values.Set(disk, string(key))
	}
	return values.Encode()
}

// hasMoved reports whether the node's position in the nodelist has changed. That is the case if the given key and
// a registered key are both derived from a position, and the two keys differ.
func (r Record) hasMoved(key Key) bool {
	isOther := func(k Key) bool { return k.isPositional() && k != key }
	return key.isPositional() && slices.ContainsFunc(slices.Collect(maps.Values(r)), isOther)
}

// Begin records that an unfencing has begun. It marks the keys that the unfencing would replace as unknown,
// because the agent might replace the key on some disks and then fail.
func (r Record) Begin(u Use) {
	doubt := unknown
	if r.hasMoved(u.Key) {
		doubt = unknownPosition
	}
	for _, disk := range u.Disks {
		if old, ok := r[disk]; ok && old != u.Key && old != unknownPosition {
			r[disk] = doubt
		}
	}
}

// Complete records a successful unfencing, and forgets the disks that are no longer configured.
func (r Record) Complete(u Use, configured []Use) {
	if r.hasMoved(u.Key) {
		u.Key = unknownPosition
	}
	maps.DeleteFunc(r, func(disk string, _ Key) bool {
		return !slices.ContainsFunc(configured, func(c Use) bool { return slices.Contains(c.Disks, disk) })
	})
	for _, disk := range u.Disks {
		r[disk] = u.Key
	}
}

// NeedsUnfencing reports whether the node has registered an outdated key, and a new unfencing can replace that key. A
// key is outdated if no configured device would revoke it when fencing the node.
func (r Record) NeedsUnfencing(configured []Use) bool {
	for _, u := range configured {
		for _, disk := range u.Disks {
			revokes := func(c Use) bool { return c.Key == r[disk] && slices.Contains(c.Disks, disk) }
			if r[disk] != "" && !r.hasMoved(u.Key) && !slices.ContainsFunc(configured, revokes) {
				return true
			}
		}
	}
	return false
}

// Check returns an error if the node has not registered the key in u. A fencing with u would then try to revoke the
// wrong key. If the record does not list a disk, the disk's name might be another path to a listed disk. Check
// therefore accepts any of the node's recorded keys for such a disk. If the record is empty, Check accepts every key.
func (r Record) Check(u Use) error {
	for _, disk := range u.Disks {
		registered := slices.Sorted(maps.Values(r))
		if own, ok := r[disk]; ok {
			registered = []Key{own}
		}
		switch {
		case len(registered) == 0 || slices.Contains(registered, u.Key):
		case r.hasMoved(u.Key):
			return errors.New("the node's reservation key has changed because " +
				"its position in the nodelist has changed (set key_value=hash on the device)")
		default:
			return fmt.Errorf("the node's reservation key has changed from %s to %s since the node was unfenced",
				registered[0], u.Key)
		}
	}
	return nil
}
