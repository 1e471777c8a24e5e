// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"testing"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/lrmd/classes"
)

func TestDeprecatedNamedClassesMakeATable(t *testing.T) {
	var class Class = new(fence.Class)
	cfg := Config{Classes: classes.Of(NamedClass{Name: "own", Class: class})}
	if got, err := cfg.Classes.Class("own"); err != nil || got != class {
		t.Errorf("the table returns %v (error: %v)", got, err)
	}
}
