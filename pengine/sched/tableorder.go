// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

// Pacemaker keeps the allowed nodes of a resource in a GLib hash table. If several nodes
// have the same free capacity, Pacemaker picks the first one in the table's iteration
// order. That order is stable between releases, because Pacemaker uses its own hash
// function. This file reproduces the order so that ties are broken in the same way.

// minShift is the base-2 logarithm of the initial table size.
const minShift = 3

// maxShift limits the hash table to 1<<maxShift slots. A node list that is too long for the table
// keeps its original order.
const maxShift = 16

// primes[n] is the largest prime below 2^n.
var primes = [maxShift + 1]uint32{1, 2, 3, 7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093, 8191, 16381, 32749, 65521}

// hashTable imitates the slot layout of a GLib hash table, which uses open addressing.
type hashTable struct {
	shift int
	slots []hashSlot
	used  int
}

type hashSlot struct {
	hash uint32 // 0 if the slot is empty
	at   int    // index of the entry in the input list
}

// stringHash is Pacemaker's string hash: for each byte, it multiplies the hash by 31 and adds the
// byte as a signed value.
func stringHash(s string) uint32 {
	h := uint32(0)
	for i := range len(s) {
		h = h*31 + uint32(int32(int8(s[i]))) //nolint:gosec // the sign extension is intended
	}
	return max(h, 2) // 0 and 1 are reserved for empty and deleted slots
}

func (t *hashTable) slot(hash uint32) uint32 { return hash * 11 % primes[t.shift] }

// put inserts a node ID into the table, together with the node's position i in the original list.
func (t *hashTable) put(key string, i int) {
	hash := stringHash(key)
	n := t.slot(hash)
	for step := uint32(1); t.slots[n].hash != 0; step++ {
		n = (n + step) & uint32(len(t.slots)-1) //nolint:gosec // at most 1<<maxShift
	}
	t.slots[n] = hashSlot{hash, i}
	t.used++
	if len(t.slots) <= t.used+t.used/16 && t.shift < maxShift {
		t.grow()
	}
}

// grow enlarges the table to at least 4/3 of the current number of entries. It then rehashes the entries in place,
// starting with the first slot. If an entry's new slot holds an entry that has not been rehashed yet, the
// displaced entry is rehashed next.
func (t *hashTable) grow() {
	shift := minShift
	for n := int(float64(t.used) * 1.333); n >= 1<<shift; {
		shift++
	}
	old := len(t.slots)
	t.shift = shift
	t.slots = append(t.slots, make([]hashSlot, 1<<shift-old)...)
	settled := make([]bool, len(t.slots))
	for i := range old {
		e := t.slots[i]
		if e.hash == 0 || settled[i] {
			continue
		}
		t.slots[i] = hashSlot{}
		for e.hash != 0 {
			n := t.slot(e.hash)
			for step := uint32(1); settled[n]; step++ {
				n = (n + step) & uint32(len(t.slots)-1) //nolint:gosec // at most 1<<maxShift
			}
			settled[n] = true
			e, t.slots[n] = t.slots[n], e
		}
	}
}

// inHashTableOrder returns the nodes in the order in which Pacemaker's hash table would
// iterate over them.
func inHashTableOrder(list []*nodeScore) []*nodeScore {
	if len(list) >= 1<<maxShift {
		return list
	}
	t := &hashTable{shift: minShift, slots: make([]hashSlot, 1<<minShift)}
	for i, a := range list {
		t.put(string(a.node.ID), i)
	}
	out := make([]*nodeScore, 0, len(list))
	for _, e := range t.slots {
		if e.hash != 0 {
			out = append(out, list[e.at])
		}
	}
	return out
}
