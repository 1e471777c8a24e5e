// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

func TestParameterChangeDuringMigrationTakesEffect(t *testing.T) {
	for _, stage := range []string{"migrate_to", "migrate_from", "stop"} {
		for _, kind := range []string{"vm", "vm pull=true"} {
			t.Run(stage+"/"+kind, func(t *testing.T) {
				v := variant{text: "cluster\nresource name=vm kind=" + kind + "\nmove resource=vm\nset resource=vm on=" + stage}
				if _, failure := v.play(t, 0); failure != nil {
					t.Error(failure)
				}
			})
		}
	}
}
