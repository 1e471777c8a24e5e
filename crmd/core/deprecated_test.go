// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
)

func TestDeprecatedNamesDriveAController(t *testing.T) {
	c := New(DefaultConfig(1, "node1", func() string { return "id" }), Time{})
	setsTimer := func(e Effect) bool {
		_, ok := e.(SetTimer)
		return ok
	}
	if effects := c.Step(Time{}, step.Shutdown{Token: Token(1)}); !slices.ContainsFunc(effects, setsTimer) {
		t.Errorf("the controller sets no timer: %#v", effects)
	}
	if !errors.Is(ErrFenced, local.ErrFenced) {
		t.Error("ErrFenced does not match the error of a fenced controller")
	}
}
