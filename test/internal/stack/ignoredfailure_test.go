// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A monitor with on-fail=ignore fails once, and succeeds from then on. A minute later, an administrator refreshes the service
// and changes a parameter that identifies it. The service must still be stopped with its old parameters.
func TestPastIgnoredFailureDoesNotHideParameterChange(t *testing.T) {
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
	// The simulated agent normally accepts the new parameters after a refresh. A real agent does not.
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
