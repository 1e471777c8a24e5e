// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quick

import (
	"context"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// objectNames returns the names of the nodes or resources in the CIB, for shell completion. It uses a
// short timeout because a user is waiting.
func objectNames(ctx context.Context, io *cli.IO, kind string) []string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return nil
	}
	var names []string
	add := func(e *etree.Element, attr string) {
		if name := document.Get(e, attr); name != "" {
			names = append(names, name)
		}
	}
	if kind == "node" {
		for n := range document.Children(document.Section(root, "nodes"), "node") {
			add(n, "uname")
		}
		return names
	}
	for _, tag := range []string{"primitive", "group", "clone", "master", "bundle"} {
		for r := range document.All(document.Section(root, "resources"), tag) {
			add(r, "id")
		}
	}
	return names
}
