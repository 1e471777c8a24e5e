// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestManualHasNoBrokenLinks(t *testing.T) {
	if _, err := build(os.DirFS("../..")); err != nil {
		t.Error(err)
	}
}

func TestSiteBuildAcceptsOnlyValidPages(t *testing.T) {
	const guide, man = "docs/guide/a.md", "docs/man/a.8"
	for _, row := range []struct{ name, source, html, refusal string }{
		{name: guide, source: "[x](../README.md#crm_mon-again-1)", html: `"../../docs/index.html#crm_mon-again-1"`},
		{name: guide, source: "[x](../man/)", html: `"../../docs/man/index.html"`},
		{name: guide, source: "[x](../../LICENSE)", html: `"../../LICENSE"`},
		{name: guide, source: "[x](https://example.org/a.md)", html: `"https://example.org/a.md"`},
		{name: guide, source: "[x](b.md)", refusal: "there is no page docs/guide/b.md"},
		{name: guide, source: "```\n# shows\n```\n[x](#shows)", refusal: "has no heading #shows"},
		{name: guide, source: "| a |\n|---|\n| ![x](b.png) |", refusal: "docs/guide/b.png"},
		{name: guide, source: "[x](../../../LICENSE)", refusal: "../LICENSE"},
		{name: man, source: ".TP\n\\fB\\-x\\fR <a>\ntext", html: "<b>-x</b> &lt;a&gt;<p class=\"item\">\ntext"},
		{name: man, source: ".BR b (8),\n.BR ls (1)", html: "b.8.html\"><b>b</b>(8)</a>,\n<b>ls</b>(1)"},
		{name: man, source: ".TS", refusal: "line 1: the request .TS"},
	} {
		files, err := build(fstest.MapFS{
			contentsPage: {Data: []byte("# `crm_mon`, again\n# `crm_mon`, again\n")}, "LICENSE": {}, "docs/man/b.8": {},
			row.name: {Data: []byte(row.source)},
		})
		if (err == nil) != (row.refusal == "") || err != nil && !strings.Contains(err.Error(), row.refusal) {
			t.Errorf("%q: got %v, want %q", row.source, err, row.refusal)
		}
		if got := string(files[outputPath(row.name)]); !strings.Contains(got, row.html) {
			t.Errorf("%q: no %q in\n%s", row.source, row.html, got)
		}
	}
}
