// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// maxBatchSize is the size in bytes at which a batch of writes stops growing.
const maxBatchSize = 64 << 10

// batchWrites combines a CIB write of operation records with the similar writes that are queued behind it. It
// returns the combined write, and the token of each queued write that was merged into it.
//
// Batching helps a busy cluster, because every node has to apply every write. A batch holds at most one result for
// each resource, because a later record in the same batch could overwrite the result before the DC has seen it.
// Writes with different XPath conditions are not combined.
//
// The records of the remote nodes arrive interleaved, and each node's have their own condition. A remote node's batch
// therefore passes over the records of other machines, which would have no fixed order either if another cluster node
// held the connection. It never passes any other write. This node's own records pass nothing, because the stop of a
// connection must follow the remote node's last results.
func batchWrites(first step.Action, waiting *queue[step.Action]) (step.Action, []step.Token) {
	all, ok := first.(step.Write)
	if !ok || all.History == "" {
		return first, nil
	}
	var tokens []step.Token
	hasResult := map[string]bool{all.History: !all.Pending}
	waiting.extract(func(a step.Action) verdict {
		next, ok := a.(step.Write)
		switch {
		case !ok || next.History == "" || len(all.Req.Data) >= maxBatchSize:
			return stopHere
		case all.On != 0 && next.On != all.On:
			return skipItem
		case next.On != all.On || hasResult[next.History] || next.Req.XPath != all.Req.XPath:
			return stopHere
		}
		hasResult[next.History] = !next.Pending
		all.Req.Data = slices.Concat(bytes.TrimSuffix(all.Req.Data, []byte("</status>")),
			bytes.TrimPrefix(next.Req.Data, []byte("<status>")))
		tokens = append(tokens, next.Token)
		return takeItem
	})
	return all, tokens
}

const (
	maxBatchDelay = 200 * time.Millisecond
	// busyWindow is how long the previous CIB write stays relevant. The function batchDelay uses the duration of that
	// write to estimate the CIB's load. If the write ended more than busyWindow ago, the CIB is assumed to be idle.
	busyWindow = time.Second
)

// lastWrite records when the previous write began and ended.
type lastWrite struct {
	began, ended time.Duration
	leftOthers   bool // other writes were already waiting when it began
}

// batchDelay returns how long to delay writing the record of a pending operation. The delay allows the record to
// be batched with other records, or with the operation's result. The delay equals the duration of the previous
// write, up to maxBatchDelay, so it is negligible on a quiet cluster. A record that was queued throughout that write
// has waited long enough, and a further delay would only let the backlog grow.
func (l lastWrite) batchDelay(next step.Action, now time.Duration) time.Duration {
	if w, ok := next.(step.Write); !ok || !w.Pending || l.leftOthers || now-l.ended > busyWindow {
		return 0
	}
	return min(l.ended-l.began, maxBatchDelay)
}
