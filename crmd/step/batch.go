// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"bytes"
	"slices"
)

// maxBatchSize is the size in bytes at which a batch of writes stops growing.
const maxBatchSize = 64 << 10

// Batch combines a CIB write of operation records with the similar writes that are waiting behind it. It returns the
// combined write, the token of each write that was merged into it, and the actions that still wait. The last result
// reuses the memory of the argument.
//
// Batching helps a busy cluster, because every node has to apply every write. A batch holds at most one result for
// each resource, because a later record in the same batch could overwrite the result before the DC has seen it.
// Writes with different XPath conditions are not combined.
//
// The records of the remote nodes arrive interleaved, and each node's have their own condition. A remote node's batch
// therefore passes over the records of other machines, which would have no fixed order either if another cluster node
// held the connection. It never passes any other write. This node's own records pass nothing, because the stop of a
// connection must follow the remote node's last results.
func Batch(first Action, waiting []Action) (combined Action, tokens []Token, rest []Action) {
	all, ok := first.(Write)
	if !ok || all.History == "" {
		return first, nil, waiting
	}
	var passed []Action
	hasResult := map[string]bool{all.History: !all.Pending}
	for _, a := range waiting {
		next, ok := a.(Write)
		if !ok || next.History == "" || len(all.Req.Data) >= maxBatchSize {
			break
		}
		if all.On != 0 && next.On != all.On {
			passed = append(passed, a)
			continue
		}
		if next.On != all.On || hasResult[next.History] || next.Req.XPath != all.Req.XPath {
			break
		}
		hasResult[next.History] = !next.Pending
		all.Req.Data = slices.Concat(bytes.TrimSuffix(all.Req.Data, []byte("</status>")),
			bytes.TrimPrefix(next.Req.Data, []byte("<status>")))
		tokens = append(tokens, next.Token)
	}
	rest = waiting[len(tokens):]
	copy(rest, passed)
	return all, tokens, rest
}
