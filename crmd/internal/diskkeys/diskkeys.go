// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package diskkeys tracks the keys with which nodes have registered on shared disks.
//
// The agents fence_scsi and fence_mpath derive a node's key from the current configuration, and report success if that
// key is not on the disk. If the key has changed since the node was unfenced, they therefore leave the node its disks,
// and may cut off another node instead. Each node records its keys in the CIB, so that such a fencing can be refused.
package diskkeys

import (
	"cmp"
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
)

// Attr is the node_state attribute that stores a [Record]. Unlike a transient attribute, it outlasts the node's loss.
const Attr = "disk_keys"

// A Key identifies a node's reservation key. It is the key itself, or says how the agent derives the key.
type Key string

const positionPrefix = "position-"

// IsPositional reports whether the key depends on the node's position in the nodelist.
func (k Key) IsPositional() bool { return strings.HasPrefix(string(k), positionPrefix) }

// AtPosition returns the key that fence_scsi uses for a node by default, or "" if the node's position is unknown.
func AtPosition(node string, positions map[string]int) Key {
	if at, ok := positions[node]; ok {
		return Key(positionPrefix + strconv.Itoa(at))
	}
	return ""
}

// Of returns the key that a device would use for a node, or "" if the device uses none or the key is unknown.
func Of(d fencing.Device, node string, positions map[string]int) Key {
	if d.Agent != "fence_scsi" && d.Agent != "fence_mpath" {
		return ""
	}
	args := arguments(d, node)
	switch {
	case args["key"] != "" || d.Agent == "fence_mpath":
		return Key(strings.ToLower(cmp.Or(args["key"], args["port"], args["plug"])))
	case cmp.Or(args["key_value"], args["key-value"]) == "hash":
		return Key("hash-of-" + node)
	}
	return AtPosition(node, positions)
}

// arguments returns the arguments that a device's agent would receive for a node.
func arguments(d fencing.Device, node string) map[string]string {
	// If there is an error, the agent cannot run at all.
	input, _ := fence.Input(fence.Call{Params: d.Params, Target: node}, d.Options, fence.Info{Undescribed: true})
	args := map[string]string{}
	for line := range strings.Lines(string(input)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		args[name] = value
	}
	return args
}

// A Record maps the ID of each device that has unfenced a node to the key that the device registered.
type Record map[string]Key

// Read returns the record in a node_state element, without any malformed entries. The record is never nil.
func Read(state *etree.Element) Record {
	values, _ := url.ParseQuery(document.Get(state, Attr))
	r := Record{}
	for id := range values {
		r[id] = Key(values.Get(id))
	}
	return r
}

// String returns the record as the value of [Attr].
func (r Record) String() string {
	values := url.Values{}
	for id, key := range r {
		values.Set(id, string(key))
	}
	return values.Encode()
}

// Check returns an error if a device would revoke a key that the record's node has not registered. A device that is
// not in the record, such as a renamed one, must use the key of a device that is. An empty record allows any key.
func (r Record) Check(device, node string, key Key) error {
	registered := slices.Sorted(maps.Values(r))
	if own, ok := r[device]; ok {
		registered = []Key{own}
	}
	if key == "" || len(registered) == 0 || slices.Contains(registered, key) {
		return nil
	}
	return fmt.Errorf("device %s cannot cut off %s, whose key has changed from %s to %s since its unfencing; "+
		"switch the node off, and run stonith_admin --confirm %[2]s", device, node, registered[0], key)
}
