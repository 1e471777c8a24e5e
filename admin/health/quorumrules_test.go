// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/messaging"
)

func TestQuorumWaiversAndRefusedSettingsAreReported(t *testing.T) {
	for _, tc := range []struct {
		key, value string
		code       Code
		severity   Severity
	}{
		{messaging.UnprotectedKey, "waived rule master-wins", ProtectionOff, Warning},
		{messaging.RefusedPrefix + "master-wins", "refused by rule master-wins", RingConfig, Warning},
		{messaging.RefusedPrefix + "arbiter-on-node", "refused by rule arbiter-on-node", RingConfig, Critical},
	} {
		ring := &machine.Ring{Keys: map[string]string{tc.key: tc.value}}
		findings := Check(Observation{Machines: []machine.Report{{Node: "a", Ring: ring}}})
		if !slices.ContainsFunc(findings, func(f Finding) bool {
			return f.Code == tc.code && f.Severity == tc.severity && strings.Contains(f.Text, tc.value)
		}) {
			t.Errorf("%s: got %v", tc.key, findings)
		}
	}
}
