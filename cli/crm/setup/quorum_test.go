// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"testing"

	"github.com/quorate/quorate/cli/crm/ringconf"
)

func TestTieBreakerOfTwoNodesIsRecognized(t *testing.T) {
	const nodes = "nodelist {\nnode {\nname: a\nnodeid: 10\n}\nnode {\nname: b\nnodeid: 9\n}\n}\n"
	for settings, want := range map[string]string{
		"two_node: 1":         "",
		"auto_tie_breaker: 1": "b",
		"auto_tie_breaker: 1\nauto_tie_breaker_node: highest": "a",
		"auto_tie_breaker: 1\nauto_tie_breaker_node: 10 9":    "a",
	} {
		f := ringconf.Edit(nodes + "quorum {\n" + settings + "\n}\n")
		for _, name := range []string{"a", "b", "unknown"} {
			if got := isTieBreakerOfPair(f, name); got != (name == want) {
				t.Errorf("with %q, isTieBreakerOfPair(%s) = %t", settings, name, got)
			}
		}
	}
}
