// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// migrateToAttr links a migrate_from entry to the migrate_to of the same migration. The value has the form
// CHECKSUM;KEY, where KEY is the transition key of the migrate_to and CHECKSUM covers the entry's own transition key.
// The keys of earlier migrations to the node may follow, separated by spaces. They are needed because a node has only
// one migrate_from entry for a resource, whereas every former source keeps its migrate_to.
//
// The checksum lets readers detect a value that is left over from an earlier migration. [runAttr] cannot serve
// that purpose. An older release that does not know migrateToAttr might update runAttr when it merges a new entry
// into the old one, and yet leave the stale migrateToAttr in place.
const migrateToAttr = "op-migrate-to"

// SetMigrateToKey records in a migrate_from entry the transition key of the migrate_to that began the migration. The
// keys of earlier, finished migrations to the node may follow that key, separated by spaces. The entry must already
// have its own transition key.
func SetMigrateToKey(from *etree.Element, key string) {
	document.Set(from, migrateToAttr, runChecksum(from)+";"+key)
}

// BelongsToMigration reports whether a migrate_from entry belongs to the migrate_to with the given transition key.
// It does not matter whether the migrate_from succeeded. Both belongs and known are false if the entry is nil or
// does not name its migrate_to. Entries from older releases and from Pacemaker never name it.
func BelongsToMigration(from *etree.Element, toKey string) (belongs, known bool) {
	keys := migrateToKeys(from)
	if len(keys) == 0 {
		return false, false
	}
	return keys[0] == toKey, true
}

// NamesMigration reports whether a migrate_from entry lists the given transition key of a migrate_to. The entry
// lists the key if it belongs to that migration, or if it has overwritten the migrate_from entry of that
// migration. In both cases the entry is newer than the migrate_to. The entry may be nil.
func NamesMigration(from *etree.Element, toKey string) bool {
	return slices.Contains(migrateToKeys(from), toKey)
}

func migrateToKeys(from *etree.Element) []string {
	checksum, keys, _ := strings.Cut(document.Get(from, migrateToAttr), ";")
	if checksum != runChecksum(from) {
		return nil
	}
	return strings.Fields(keys)
}

// targetLastAttr is an attribute of a migrate_to entry. It identifies the resource's last operation on the target
// node at the time when the migration was initiated. The value has the form CHECKSUM;KEY, like that of
// [migrateToAttr].
const targetLastAttr = "op-target-last"

// SetTargetLastKey records in a migrate_to entry the transition key of the last operation on the migration's target.
// The entry must already have its own transition key.
func SetTargetLastKey(to *etree.Element, key string) {
	document.Set(to, targetLastAttr, runChecksum(to)+";"+key)
}

// PrecedesMigration reports whether onTarget is the operation that the migrate_to entry recorded as the target's last
// one; see [SetTargetLastKey]. If so, onTarget is older than the migration, whatever the timestamps say. A false result
// proves nothing.
func PrecedesMigration(onTarget, to *etree.Element) bool {
	return document.Get(to, targetLastAttr) == runChecksum(to)+";"+document.Get(onTarget, "transition-key")
}

// isNamedOn reports whether the migrate_from entry on the target names this migrate_to. See [NamesMigration].
func (h *entry) isNamedOn(target string) bool {
	from := h.c.findUniqueOp(h.historyID(), "migrate_from", target, "", -1)
	return NamesMigration(from, document.Get(h.xml, "transition-key"))
}
