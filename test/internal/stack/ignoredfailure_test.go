// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the cluster notices a parameter change even if it has ignored an earlier failure of the
// resource. A monitor with on-fail=ignore fails once, and succeeds from then on. A minute later, an administrator
// refreshes the resource, and then changes a parameter that identifies the service. The cluster must pass the old
// parameters to the action that stops the service.
func TestIgnoredFailureDoesNotHideParameterChange(t *testing.T) {
	const (
		failure = "\nfail-action resource=web action=monitor how=error"
		refresh = "\nrefresh resource=web after=2s"
		text    = `cluster nodes=3
resource name=web prefer=node2 on-fail=ignore
resource name=app after=web stop=15s` + failure + `
disable resource=app for=30s after=70s` + refresh + `
set resource=web after=3s
move resource=web to=node3 after=90s`
	)
	// A real agent can stop the service only if the agent is called with the old parameters. After a refresh, the
	// simulated agent normally accepts the new parameters too. This function makes the simulated agent as strict
	// as a real one.
	requireOldParams := func(w *world) {
		if s := w.machine("node2").services["web"]; s != nil {
			s.forgotten = false
		}
	}
	for name, omitted := range map[string]string{
		"control without the failure": failure,
		"control without the refresh": refresh,
		"scenario":                    "",
	} {
		t.Run(name, func(t *testing.T) {
			if _, failure := playObserved(t, strings.Replace(text, omitted, "", 1), func(*world) {}, requireOldParams); failure != nil {
				t.Error(failure)
			}
		})
	}
}
