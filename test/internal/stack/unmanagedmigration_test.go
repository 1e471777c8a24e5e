// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A resource becomes unmanaged while its migration is failing. Its dependent must start only once more, after the
// resource has been recovered.
func TestDependentWaitsForRecoveryOfUnmanagedResourceAfterFailedMigration(t *testing.T) {
	const unmanage = "unmanage resource=vm on=migrate_from for=1m\n"
	v := variant{text: `cluster
resource name=vm kind=vm prefer=node3 migrate_to=5s migrate_from=5s
resource name=app after=vm beside=1
fail-action resource=vm action=migrate_from how=error
ban resource=vm node=node3
` + unmanage}
	keepsGuarantees(t, v.without(unmanage), v, func(trace string) string {
		_, after, _ := strings.Cut(trace, "migrate_from of vm begins")
		untilRecovery, _, isRecovered := strings.Cut(after, "start of vm begins")
		if !isRecovered || strings.Contains(untilRecovery, "start of app begins") {
			return "app did not wait for the recovery of vm"
		}
		return ""
	})
}
