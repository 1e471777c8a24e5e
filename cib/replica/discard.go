// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
)

// losesChanges reports whether this replica's document has configuration changes that the chosen
// document lacks. It returns false for a document that is merely behind.
func (c *Core) losesChanges(chosen statement, root *etree.Element) bool {
	own, version := c.record, operation.VersionOf(c.root)
	notBehind := compareEpochs(version, chosen.Version) >= 0
	switch {
	case c.digest() == chosen.Digest || !isConfigured(c.root):
		return false
	case chosen.Running && chosen.Lineage == c.lineage:
		return notBehind // the two replicas applied the same writes with different results
	case own.ID != "" && own.ID == chosen.Record.ID:
		return !chosen.Record.contains(own.Last)
	case strings.HasPrefix(chosen.Record.ID, createdPrefix) || !isConfigured(root):
		return true
	case strings.HasPrefix(own.ID, createdPrefix) && chosen.Record.ID != "":
		return true
	case own.Term != (term{}) && chosen.Record.Term == (term{}) && chosen.Version.AdminEpoch > version.AdminEpoch:
		return true // The chosen document was never used with quorum. It wins only by its higher admin_epoch.
	case own.Last.Count > 0:
		return true // the chosen document might lack this document's latest changes
	}
	// One of the two documents was imported without a record, so it has no history of writes. Decide by the version
	// numbers instead.
	return notBehind || c.lineage != "" && compareEpochs(version, c.splitAt) > 0
}

func compareEpochs(a, b cib.Version) int {
	a.NumUpdates, b.NumUpdates = 0, 0
	return a.Compare(b)
}

// reportReplacement logs that this replica's document is being replaced. If the replacement loses
// changes, it also saves the old document.
func (c *Core) reportReplacement(root *etree.Element, ch choice, lost bool) {
	own, chosen := document.Child(c.root, "configuration"), document.Child(root, "configuration")
	fields := []any{
		"from", operation.VersionOf(c.root).String(),
		"to", operation.VersionOf(root).String(),
		"node", ch.config.Node,
	}
	if document.Equal(own, chosen) && (!lost || operation.HaveSameSettings(c.root, root)) {
		c.notice(0, "replaced this node's CIB with a newer one from another node", fields...)
		return
	}
	level, name := 0, "configuration replaced with the configuration of another node"
	switch {
	case lost:
		level, name = 1, "configuration changes of this partition are lost"
		c.act(&Discard{Root: c.root})
	case c.lineage != "" && !c.sync.states[ch.config].Running:
		level, name = 1, "the running configuration was replaced, because a node that just started has a newer one"
	}
	if lost {
		fields = append(fields, "lost", describeChanges(chosen, own))
	} else {
		fields = append(fields, "changes", describeChanges(own, chosen))
	}
	c.notice(level, name, fields...)
}

// describeChanges returns a summary of the differences between two configurations, for use in a log message.
func describeChanges(from, to *etree.Element) string {
	diff := patch.Make(from, to)
	if diff == nil {
		return ""
	}
	text := patch.Names(diff)
	if len(text) > maxPatch {
		return strings.ToValidUTF8(text[:maxPatch], "") + "…"
	}
	return text
}

// failWaiting fails all writes that are waiting to be stored on enough disks. It is called
// after this replica has adopted another member's configuration or ticket grants, because the
// adopted state might lack those writes.
//
// The replica cannot tell which of the writes the other member has applied. Comparing positions in the message order
// would not answer that question: just before a split, two partitions can apply different writes at the same position.
func (c *Core) failWaiting() {
	for _, o := range c.waits {
		if o.durable() && o.err == nil {
			o.err = &cib.Error{
				Code: cib.CodeTimeout,
				What: cib.OutcomeOpen,
				Msg:  "The CIB was replaced by that of another node: it is not known whether the change took effect",
			}
		}
	}
}
