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

// CompleteDigests adds the digests that depend on the agent's metadata to the records that were built without it, such
// as those that [Node.Restore] builds. Without a restart digest, any parameter change would restart the resource
// instead of reloading it. The method updates a record only if its parameter digest matches the parameters that the
// resource is running with. It returns the records that it has changed.
func (r *Resource) CompleteDigests(meta *Metadata) []*etree.Element {
	complete := document.New("lrm_rsc_op")
	setDigests(complete, lrmd.Op{Action: "start", Params: r.Started}, meta)
	var changed []*etree.Element
	for _, id := range slices.Sorted(maps.Keys(r.Records)) {
		e, prefix := r.Records[id], ""
		if status.StartedWith(e) != nil {
			prefix = status.StartedPrefix
		} else if IsPending(e) {
			continue // the result will bring its own digests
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
