// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plural

import "fmt"

// Choose returns one if n is 1, and many otherwise.
func Choose[N int | int64](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Count returns a number and a noun with a regular plural, such as "1 node" or "2 nodes".
func Count[N int | int64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, Choose(n, noun, noun+"s"))
}
