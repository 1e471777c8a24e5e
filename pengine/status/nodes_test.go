// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestRemoteNodeCanBeDefinedByTemplate(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><resources>
		<template id="connection" class="ocf" provider="pacemaker" type="remote"/>
		<primitive id="edge" template="connection"/>
		<primitive id="broken" template="missing"/>
	</resources></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := Unpack(root, Settings{})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"edge": true, "connection": false, "broken": false} {
		if got := c.FindNode(name).IsRemote(); got != want {
			t.Errorf("%s is a remote node: %t, want %t", name, got, want)
		}
	}
}
