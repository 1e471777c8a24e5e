// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A utilizationOrder sorts utilization attributes into the order in which Pacemaker's crm_simulate
// prints them, which is the iteration order of a hash table. The order matters because programs parse
// that output.
type utilizationOrder map[string]int // position of each name's first occurrence in the CIB

// newUtilizationOrder records the order in which utilization attributes first occur in a CIB.
func newUtilizationOrder(cib *etree.Element) utilizationOrder {
	o := utilizationOrder{}
	for set := range document.All(document.Child(cib, "configuration"), "utilization") {
		for p := range document.Children(set, "nvpair") {
			if name := document.Get(p, "name"); o[name] == 0 {
				o[name] = len(o) + 1
			}
		}
	}
	return o
}

// minSlots is the minimum size of the hash table. The size is always a power of two. A lookup
// starts at slot hash % p, where p is the largest prime below the size.
const minSlots = 8

var primes = map[int]uint32{
	8:    7,
	16:   13,
	32:   31,
	64:   61,
	128:  127,
	256:  251,
	512:  509,
	1024: 1021,
	2048: 2039,
	4096: 4093,
}

// maxSlots limits the table size. If the names would fill half of such a table, they are listed in document order.
const maxSlots = 4096

// keys returns the keys of values in the iteration order of the hash table.
func (o utilizationOrder) keys(values map[string]string) []string {
	names := sortedKeys(values)
	slices.SortStableFunc(names, func(a, b string) int { return o[a] - o[b] })
	if len(names) >= maxSlots/2 {
		return names
	}
	table := make([]string, minSlots)
	used := 0
	for _, name := range names {
		put(table, name)
		used++
		if used+used/16 >= len(table) {
			bigger := make([]string, slotsFor(used*4/3))
			for _, old := range table {
				if old != "" {
					put(bigger, old)
				}
			}
			table = bigger
		}
	}
	return slices.DeleteFunc(table, func(name string) bool { return name == "" })
}

func slotsFor(n int) int {
	slots := minSlots
	for slots <= n {
		slots *= 2
	}
	return slots
}

// put inserts a name into the table, using quadratic probing to find a free slot.
func put(table []string, name string) {
	hash := uint32(0)
	for i := range len(name) {
		hash = hash*31 + uint32(int32(int8(name[i]))) //nolint:gosec // Pacemaker hashes signed bytes
	}
	at := int(hash * 11 % primes[len(table)])
	for step := 1; table[at] != ""; step++ {
		at = (at + step) & (len(table) - 1)
	}
	table[at] = name
}
