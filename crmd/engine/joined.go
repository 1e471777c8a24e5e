// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// maxJoined bounds the bytes from which a write takes no further one along.
const maxJoined = 64 << 10

// joined returns a write with the records that wait right behind it, and the tokens of
// those. Each node carries out each write, so that a busy cluster is better off with few.
// No result is written over before the DC has seen it.
func joined(first step.Action, waiting *queue[step.Action]) (step.Action, []step.Token) {
	all, ok := first.(step.Write)
	if !ok || all.History == "" {
		return first, nil
	}
	var tokens []step.Token
	hasResult := map[string]bool{all.History: !all.Pending}
	var next step.Write
	fits := func(a step.Action) bool {
		next, ok = a.(step.Write)
		return ok && next.History != "" && !hasResult[next.History]
	}
	for len(all.Req.Data) < maxJoined && waiting.popIf(fits) {
		hasResult[next.History] = !next.Pending
		all.Req.Data = slices.Concat(bytes.TrimSuffix(all.Req.Data, []byte("</status>")), bytes.TrimPrefix(next.Req.Data, []byte("<status>")))
		tokens = append(tokens, next.Token)
	}
	return all, tokens
}

const (
	maxLinger = 200 * time.Millisecond
	// stillBusy is how long a slow write says that the CIB is busy.
	stillBusy = time.Second
)

// lastWrite is when the write before was under way.
type lastWrite struct{ began, ended time.Duration }

// linger returns how long the record that an operation has begun waits for others, and for
// the result: as long as a write takes just now, which on a calm cluster is next to nothing.
func (l lastWrite) linger(next step.Action, now time.Duration) time.Duration {
	if w, ok := next.(step.Write); !ok || !w.Pending || now-l.ended > stillBusy {
		return 0
	}
	return min(l.ended-l.began, maxLinger)
}
