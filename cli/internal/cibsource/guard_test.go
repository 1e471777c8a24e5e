// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"maps"
	"slices"
	"testing"

	crmdserver "github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/ipc"
	messagingserver "github.com/quorate/quorate/messaging/server"
)

func TestGuardAllowsExactlyTheReadOnlyMethods(t *testing.T) {
	methods := crmdserver.Methods()
	maps.Copy(methods, messagingserver.Methods())
	for method, access := range methods {
		if isAllowed := slices.Contains(queries, method); isAllowed != (access == ipc.AccessRead) {
			t.Errorf("%s: allowed with a CIB file: %t", method, isAllowed)
		}
	}
}
