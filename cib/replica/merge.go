// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// installMerged replaces this replica's state with the configuration and status that it received
// during a synchronization.
func (c *Core) installMerged(ch choice) {
	root, status, err := assemble(c.sync.config.data.Bytes(), c.sync.status.data.Bytes())
	if err != nil {
		// All members have received the same data. Let the synchronization stall until [Core.checkSyncProgress] restarts
		// it. If it finished without the chosen document, a member would take an outdated document into the next term,
		// and that document would then count as up to date.
		c.notice(2, "cannot use the CIB that was received during synchronization", "from", ch.config.Node, "err", err)
		return
	}
	lost := c.losesChanges(c.sync.states[ch.config], root)
	sameConfig := document.Equal(document.Child(c.root, "configuration"), document.Child(root, "configuration"))
	if lost || !sameConfig || !operation.HaveSameSettings(c.root, root) {
		c.failWaiting()
	}
	c.adoptRecord(ch)
	if status.Config != settingsDigest(root) {
		status.Done.dropConfigWrites()
	}
	c.table, c.results = attrs.Load(status.Entries, status.Dampen), status.Done.load()
	c.revisions = status.Revisions
	own := c.grants
	// Every ticket grant needs a unique name. Derive any missing name from the tag that identifies the current group, so
	// that it differs from the names of revoked grants.
	c.grants, c.doubts = status.Grants.updatedFrom(root, c.tag), status.Doubts
	c.reportDroppedGrants(own, otherStatus)
	c.setMergedVersion(root, c.reconcileStatus(root, ch))
	if c.grants.exceed(own) {
		// The merge has added a ticket grant. Fail the waiting writes, because one of them might be a revocation of
		// that ticket, and the merge would have undone it.
		c.failWaiting()
	}

	old := c.root
	if document.Equal(old, root) {
		c.root = root
		c.finishSync()
		return
	}
	c.reportReplacement(root, ch, lost)
	c.root = root
	c.act(&Publish{Old: old, New: root, Client: "cib_sync", Whole: true, Op: "cib_sync"})
	if !sameConfig || operation.VersionOf(old) != operation.VersionOf(root) {
		c.persistDocument(!sameConfig)
	}
	c.finishSync()
}

// settingsDigest returns a digest that covers the configuration section (see [configDigest]) and the
// administrator's settings on the root element.
func settingsDigest(root *etree.Element) string {
	return shortHash(configDigest(root), operation.SettingsOf(root))
}

// configDigest returns a digest of the configuration section.
func configDigest(root *etree.Element) string {
	config := document.Child(root, "configuration")
	if config == nil {
		return ""
	}
	sum := sha256.Sum256(document.Compact(config))
	return hex.EncodeToString(sum[:])
}

// adoptRecord adopts the replication record of the document that the synchronization
// chose.
func (c *Core) adoptRecord(ch choice) {
	c.presentVoters, c.section, c.sectionHadTerm = nil, "", false
	c.adoptContinuity(ch.status)
	merged := c.sync.states.mergedRecord(c.sync.voters, ch)
	for _, m := range c.sync.voters {
		if rec := c.sync.states[m].Record; rec.Voter && rec.ID == merged.ID {
			c.presentVoters = append(c.presentVoters, m.Node)
		}
	}
	if len(c.record.Denied) > 0 && merged.supersedesDenials(&c.record) {
		// The merge discards the ticket revocations that this replica has recorded. Fail the waiting writes, because
		// one of them might be such a revocation.
		c.failWaiting()
	}
	merged.Voter = c.record.Voter && c.record.ID == merged.ID
	// Take the lostQuorum flag from the member that supplies the status section. The flag describes that
	// section, which may be outdated if the member had lost quorum.
	c.lostQuorum = c.sync.states[ch.status].LostQuorum || c.ring != nil && !c.ring.Quorate
	source := c.sync.states[ch.status]
	c.record, c.section, c.sectionHadTerm = merged, source.Section, source.SectionHadTerm
	if source.Record.ID == merged.ID && source.Record.Term.compare(merged.Term) < 0 {
		// The chosen status section is outdated: it comes from an earlier term, and other replicas have since
		// established a later term with a different status section. The two status sections might have the same ID, so
		// give the chosen section a new one (see [branchOf]).
		c.section, c.sectionHadTerm = branchOf(c.section, c.tag), false
	}
}

// reconcileStatus updates the status section that the synchronization chose. It adds the ticket revocations and node
// attributes that the other members know of. One member has supplied the configuration for the merge.
// The method reports whether the merged document differs from that member's document.
func (c *Core) reconcileStatus(root *etree.Element, ch choice) bool {
	source := c.sync.states[ch.status]
	revoked := c.revokeEndedGrants(root, source)
	restored := c.restoreAttrs(root, source)
	return revoked || restored || source.Resumed || source.Digest != c.sync.states[ch.config].Digest
}

// setMergedVersion sets the version of a merged document, so that two different documents never have the same version.
// It raises the epoch above the epochs of all members if the merge has discarded a document with a higher version. It
// does the same if the merge has discarded a different configuration that had the same epoch.
func (c *Core) setMergedVersion(root *etree.Element, changed bool) {
	version := operation.VersionOf(root)
	if changed {
		version.NumUpdates++
	}
	highest, epochTaken, config := version, false, configDigest(root)
	for _, st := range c.sync.states {
		if compareEpochs(st.Version, version) == 0 && st.Config != config {
			epochTaken = true
		}
		if st.Version.Compare(highest) > 0 {
			highest = st.Version
		}
		if st.Resumed && compareEpochs(st.ResumedAt, version) == 0 {
			version.NumUpdates = max(version.NumUpdates, st.ResumedAt.NumUpdates+1)
		}
	}
	if epochTaken || highest.Compare(version) > 0 {
		version.AdminEpoch, version.Epoch, version.NumUpdates = highest.AdminEpoch, highest.Epoch+1, 0
	}
	if changed || version != operation.VersionOf(root) {
		document.SetVersions(root, version.AdminEpoch, version.Epoch, version.NumUpdates)
	}
}

func assemble(config, status []byte) (*etree.Element, statusPart, error) {
	var part statusPart
	root, err := document.Parse(config)
	if err != nil {
		return nil, part, fmt.Errorf("configuration: %w", err)
	}
	if err := decode(status, &part); err != nil {
		return nil, part, fmt.Errorf("status: %w", err)
	}
	if len(part.XML) > 0 {
		section, err := document.Parse(part.XML)
		if err != nil {
			return nil, part, fmt.Errorf("status: %w", err)
		}
		root.AddChild(section)
	}
	return root, part, nil
}
