// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// migrateToAttr is an attribute of a migrate_from entry that identifies the migrate_to of the
// same migration. The value has the form CHECKSUM;KEY. KEY is the transition key of the
// migrate_to, and CHECKSUM is a checksum of the migrate_from's own transition key.
//
// KEY may be followed by the keys of earlier migrations to the same node, separated by spaces.
// Each migrate_from entry overwrites the previous one, but the old migrate_to entries remain
// on their source nodes. The extra keys show that those old migrations have finished.
//
// The checksum reveals a value that is left over from an earlier migration. [runAttr] does the
// same job for other attributes, but cannot be used here. A writer that updates runAttr
// when it overwrites an entry might leave a stale migrateToAttr in place.
const migrateToAttr = "op-migrate-to"

// SetMigrateToKey links a migrate_from entry to the migrate_to that began the migration. The argument "key" is the
// transition key of that migrate_to. The argument may also list the keys of earlier, finished migrations to the
// same node, separated by spaces. The migrate_from entry must already have its own transition key.
func SetMigrateToKey(from *etree.Element, key string) {
	document.Set(from, migrateToAttr, runChecksum(from)+";"+key)
}

// BelongsToMigration reports whether a migrate_from entry, successful or not, belongs to the
// migrate_to with the given transition key. The second result is false if that cannot be
// determined, because the entry is nil or records no migrate_to key. Pacemaker never records that key.
func BelongsToMigration(from *etree.Element, toKey string) (belongs, known bool) {
	keys := migrateToKeys(from)
	if len(keys) == 0 {
		return false, false
	}
	return keys[0] == toKey, true
}

// NamesMigration reports whether a migrate_from entry lists the given transition key of a migrate_to. An entry
// lists the key of its own migration. It also lists the keys of earlier migrations whose migrate_from entries it
// has overwritten. In both cases, a true result means that the migrate_from entry is newer than the migrate_to.
// The entry may be nil.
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

// SetTargetLastKey stores a transition key in a migrate_to entry. The key identifies the resource's last operation
// on the target node before the migration. The migrate_to entry must already have its own transition key.
func SetTargetLastKey(to *etree.Element, key string) {
	document.Set(to, targetLastAttr, runChecksum(to)+";"+key)
}

// PrecedesMigration reports whether the history entry onTarget is known to be older than a migration, regardless
// of timestamps. That is the case if the migrate_to entry identifies onTarget as the last operation on the target
// node before the migration; see [SetTargetLastKey]. A false result means only that the order is unknown.
func PrecedesMigration(onTarget, to *etree.Element) bool {
	return document.Get(to, targetLastAttr) == runChecksum(to)+";"+document.Get(onTarget, "transition-key")
}

// isNamedOn reports whether the migrate_from entry on the target lists the transition key of this migrate_to. See
// [NamesMigration].
func (h *entry) isNamedOn(target string) bool {
	from := h.c.findUniqueOp(h.historyID(), "migrate_from", target, "", -1)
	return NamesMigration(from, document.Get(h.xml, "transition-key"))
}
