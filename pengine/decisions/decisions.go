// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package decisions

import (
	"bytes"
	"encoding/json"

	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

const (
	opening = "<!-- quorate-decisions "
	closing = " -->"
)

// An entry is the stored form of a [sched.Change].
type entry struct {
	Verb     string `json:"verb"`
	Node     string `json:"node,omitempty"`
	Resource string `json:"resource,omitempty"`
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	Role     string `json:"role,omitempty"`
	Next     string `json:"next,omitempty"`
	Reason   string `json:"reason,omitempty"`
	Blocked  bool   `json:"blocked,omitempty"`
}

// Append adds a record of the changes to the text of a scheduler input. It omits resources that are left alone.
func Append(input []byte, changes []sched.Change) []byte {
	entries := []entry{}
	for _, c := range changes {
		if c.Verb == "Leave" || c.Verb == "" {
			continue
		}
		entries = append(entries, entry{
			Verb:     c.Verb,
			Node:     c.Node,
			Resource: c.Resource,
			From:     c.From,
			To:       c.To,
			Role:     c.Role.String(),
			Next:     c.Next.String(),
			Reason:   c.Reason,
			Blocked:  c.Blocked,
		})
	}
	text, _ := json.Marshal(entries) //nolint:errchkjson // cannot fail for strings and booleans
	// XML does not allow "--" in a comment.
	text = bytes.ReplaceAll(text, []byte("--"), []byte(`\u002d\u002d`))
	return append(append(append(input, opening...), text...), closing+"\n"...)
}

// Read returns the changes that are recorded in the text of a scheduler input. It returns false if the input has no
// valid record, as is the case for inputs from Pacemaker.
func Read(input []byte) ([]sched.Change, bool) {
	// Only a comment at the very end counts, because users can put comments of their own into the CIB.
	text, ok := bytes.CutSuffix(bytes.TrimSpace(input), []byte(closing))
	if !ok {
		return nil, false
	}
	_, text, ok = bytes.CutLast(text, []byte(opening))
	var entries []entry
	if !ok || json.Unmarshal(text, &entries) != nil {
		return nil, false
	}
	var changes []sched.Change
	for _, e := range entries {
		changes = append(changes, sched.Change{
			Verb:     e.Verb,
			Node:     e.Node,
			Resource: e.Resource,
			From:     e.From,
			To:       e.To,
			Role:     status.ParseRole(e.Role),
			Next:     status.ParseRole(e.Next),
			Reason:   e.Reason,
			Blocked:  e.Blocked,
		})
	}
	return changes, true
}
