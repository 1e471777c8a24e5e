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

// LongestTimeout returns the longest timeout among the one-shot operations that were unfinished on a node when it wrote
// a pending record. A DC cannot derive that timeout: it may not know those operations, and their configuration may
// have changed. The result is 0 if the record does not state it.
func LongestTimeout(pending *etree.Element) time.Duration {
	return Millis(status.Annotation(pending, longestTimeoutAttr))
}

// SetLongestTimeout stores a timeout in a pending record, where [LongestTimeout] reads it.
func SetLongestTimeout(pending *etree.Element, d time.Duration) {
	document.Set(pending, longestTimeoutAttr, strconv.FormatInt(d.Milliseconds(), 10))
}
