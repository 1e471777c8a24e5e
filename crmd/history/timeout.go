// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// longestTimeoutAttr is the annotation that holds the result of [LongestTimeout], in milliseconds.
const longestTimeoutAttr = "op-longest-timeout"

// LongestTimeout returns the timeout that is stored in a pending record, or 0 if the record has no timeout. The value
// is the longest timeout among all unfinished one-shot operations on the node that wrote the record. The DC cannot
// compute that value itself, because the DC might not know of those operations, and their timeouts might have been
// reconfigured after they began.
func LongestTimeout(pending *etree.Element) time.Duration {
	return Millis(status.Annotation(pending, longestTimeoutAttr))
}

// SetLongestTimeout stores a timeout in a pending record, where [LongestTimeout] reads it.
func SetLongestTimeout(pending *etree.Element, d time.Duration) {
	document.Set(pending, longestTimeoutAttr, strconv.FormatInt(d.Milliseconds(), 10))
}
