// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// migrateToAttr links a migrate_from entry to the migrate_to of the same migration. The value has the form
// CHECKSUM;KEY, where KEY is the transition key of the migrate_to and CHECKSUM covers the entry's own transition key.
//
// The checksum exposes a value that is left over from an earlier migration. [runAttr] cannot do that, because a release
// that does not know this attribute may still update runAttr when it merges a new entry into the old one.
const migrateToAttr = "op-migrate-to"

// SetMigrateToKey records in a migrate_from entry the transition key of the migrate_to that began the migration. The
// entry must already have its own transition key.
func SetMigrateToKey(from *etree.Element, key string) {
	document.Set(from, migrateToAttr, runChecksum(from)+";"+key)
}

// BelongsToMigration reports whether a migrate_from entry, whatever its result, belongs to the migrate_to with the
// given transition key. Both results are false if the entry is nil or does not name its migrate_to, as is the case for
// entries from older releases and from Pacemaker.
func BelongsToMigration(from *etree.Element, toKey string) (belongs, known bool) {
	checksum, key, _ := strings.Cut(document.Get(from, migrateToAttr), ";")
	if key == "" || checksum != runChecksum(from) {
		return false, false
	}
	return key == toKey, true
}
