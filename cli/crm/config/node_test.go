// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"
)

// A new node's name must not differ from an existing name only in case. The cluster would fence the new node as an
// unseen node, and a fence device that ignores case would power off the existing node instead.
func TestNodeNameThatDiffersOnlyInCaseIsRefused(t *testing.T) {
	const line = "node BETA attributes site=b"
	c := begin(t)
	for name, err := range map[string]error{
		"define": c.Define(strings.Fields(line)),
		"update": c.Update(mustRead(t, c, line)),
		"edit":   c.Exchange(nil, mustRead(t, c, line)),
	} {
		if err == nil || !strings.Contains(err.Error(), "beta") || c.Changed() {
			t.Errorf("%s: the error is %v, and the nodes are %q", name, err, c.Context().Nodes)
		}
	}
	if err := c.Define(strings.Fields(strings.ToLower(line))); err != nil || len(c.Context().Nodes) != 2 {
		t.Errorf("the error is %v, and the nodes are %q", err, c.Context().Nodes)
	}
}
