// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

func TestAddingInvalidAgentNameIsRefused(t *testing.T) {
	root := document.Empty("")
	document.Add(document.Section(root, "resources"), "primitive", "id", "old", "class", "lsb", "type", "a b")
	for data, refused := range map[string]bool{
		`<primitive id="p" class="ocf" provider="../x" type="Dummy"/>`:          true,
		`<group id="g"><primitive id="p" class="systemd" type="-H x"/></group>`: true,
		`<template id="t" class="lsb" type=".."/>`:                              true,
		`<primitive id="old" type="a c"/>`:                                      true,
		`<primitive id="old" class="lsb" type="a b" description="as it was"/>`:  false,
		`<primitive id="p" class="stonith" type="external/ssh"/>`:               false,
		`<primitive id="p" class="systemd" type="srv-my\x2ddata.mount"/>`:       false,
	} {
		if err := CheckAgents(root, cib.Request{Op: cib.OpModify, Data: []byte(data)}); (err != nil) != refused {
			t.Errorf("%s: %v", data, err)
		}
	}
}
