// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"
)

// This test checks that a new node is refused if its name differs only in case from the name of an existing node.
// The new node would never join, so the cluster would fence it at startup. A fence device that ignores case would
// then power off the existing node.
func TestNodeNamesMustDifferByMoreThanCase(t *testing.T) {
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
