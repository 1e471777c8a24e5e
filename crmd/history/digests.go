// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// CompleteDigests adds missing digests to the resource's records, and returns the records that it has changed. It
// updates only records whose parameter digest matches the resource's running parameters.
//
// Some digests can be computed only from the agent's metadata, which is not always available when a record is built,
// for example in [Node.Restore]. Without the restart digest, any parameter change would restart the resource instead
// of reloading it.
func (r *Resource) CompleteDigests(meta *Metadata) []*etree.Element {
	complete := document.New("lrm_rsc_op")
	setDigests(complete, lrmd.Op{Action: "start", Params: r.Started}, meta)
	var changed []*etree.Element
	for _, id := range slices.Sorted(maps.Keys(r.Records)) {
		e, prefix := r.Records[id], ""
		if status.StartedWith(e) != nil {
			prefix = status.StartedPrefix
		} else if IsPending(e) {
			continue // Skip a pending record, which gets its digests with the result.
		}
		sameParams := document.Get(e, prefix+"op-digest") == document.Get(complete, "op-digest")
		differs := func(a etree.Attr) bool { return document.Get(e, prefix+a.Key) != a.Value }
		if !sameParams || status.HistoryInterval(e) > 0 || !slices.ContainsFunc(complete.Attr, differs) {
			continue
		}
		for _, a := range complete.Attr {
			document.Set(e, prefix+a.Key, a.Value)
		}
		changed = append(changed, e)
	}
	return changed
}

// RequireRestart changes the resource's restart digests so that they match no parameters, and returns the changed
// records. The scheduler then restarts the resource without counting a failure.
func (r *Resource) RequireRestart() []*etree.Element {
	var changed []*etree.Element
	for _, id := range slices.Sorted(maps.Keys(r.Records)) {
		for _, name := range []string{"op-restart-digest", status.StartedPrefix + "op-restart-digest"} {
			if e := r.Records[id]; document.Get(e, name) != "" {
				document.Set(e, name, "unknown")
				changed = append(changed, e)
			}
		}
	}
	return slices.Compact(changed)
}
