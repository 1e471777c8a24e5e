// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

// MergeSort is a stable merge sort that makes the same comparisons as GLib's list sort, which
// Pacemaker's scheduler uses.
//
// The algorithm has to match because the comparison of history entries by age is not always
// transitive, so different stable sorts can produce different orders. The cause is the rule
// for a pending entry. It is compared by transition number with entries from the same DC, but
// always counts as newer than entries from other DCs.
func MergeSort[T any](list []T, cmp func(a, b T) int) {
	if len(list) < 2 {
		return
	}
	half := len(list) / 2
	MergeSort(list[:half], cmp)
	MergeSort(list[half:], cmp)
	first := append(make([]T, 0, half), list[:half]...)
	i, j := 0, half
	for k := range list {
		if i == len(first) {
			return // the remaining elements are already in place
		}
		if j == len(list) || cmp(first[i], list[j]) <= 0 {
			list[k] = first[i]
			i++
		} else {
			list[k] = list[j]
			j++
		}
	}
}
