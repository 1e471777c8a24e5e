// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a healthy bundle replica keeps running through an executor restart. The restart happens on the
// cluster node that runs the replica's connection resource.
func TestReplicaSurvivesRestartOfExecutor(t *testing.T) {
	const (
		local  = tracedService + serviceBundle
		remote = tracedRemote + local + "location far box 500: node4"
		check  = "|sleep 8|idle|never stop"
	)
	runNestedCases(t, map[string]string{
		"control crash":  local + "|kill lrmd" + check,
		"control guest":  serviceInGuest + "|term lrmd" + check,
		"cluster node":   local + "|term lrmd" + check,
		"on remote node": remote + "|term lrmd" + check,
	})
}
