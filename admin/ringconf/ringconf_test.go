// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringconf

import (
	"slices"
	"strings"
	"testing"
)

const pair = `totem {
  version: 2
  cluster_name: web
  # a slow network }
  token: 3000
}
nodelist {
  node {
    name: a
    nodeid: 1
    ring0_addr: 192.0.2.1
  }
  node {
    name: b
    nodeid: 5
    ring0_addr: 192.0.2.2
  }
  # more to come }
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
`

func text(t *testing.T, f *File) string {
	t.Helper()
	s, err := f.Text()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSettingAValueChangesOnlyOneLine(t *testing.T) {
	for path, want := range map[string]string{
		"totem.token":            strings.Replace(pair, "3000", "4000", 1),
		"totem.consensus":        strings.Replace(pair, "3000\n", "3000\n  consensus: 4000\n", 1),
		"nodelist.node.1.nodeid": strings.Replace(pair, "nodeid: 5", "nodeid: 4000", 1),
		"logging.logfile":        pair + "\nlogging {\n\tlogfile: 4000\n}\n",
	} {
		f := Edit(pair)
		if f.Set(path, "4000"); text(t, f) != want {
			t.Errorf("%s:\n%s", path, text(t, f))
		}
	}
}

// This test checks that edits enable and disable two_node automatically. The option must be present only if the
// cluster has exactly two nodes and no quorum device. Adding a third node or a quorum device must remove the
// option.
func TestEditsEnableAndDisableTwoNodeMode(t *testing.T) {
	f := Edit(pair)
	f.AddNode(Node{"c", []string{"192.0.2.3"}})
	if got := text(t, f); strings.Contains(got, "two_node") || !slices.Equal(f.Get("nodelist.node.nodeid"), []string{"1", "5", "6"}) {
		t.Errorf("three nodes:\n%s", got)
	}
	if f.RemoveNode("192.0.2.3"); text(t, f) != pair {
		t.Errorf("two again:\n%s", text(t, f))
	}
	if f.SetArbiter(Arbiter{Host: "192.0.2.9", Algorithm: "ffsplit"}); strings.Contains(text(t, f), "two_node") {
		t.Errorf("with an arbiter:\n%s", text(t, f))
	}
	if f.SetArbiter(Arbiter{}); text(t, f) != pair {
		t.Errorf("without it:\n%s", text(t, f))
	}
	if f.RemoveNode("a"); !slices.Equal(f.Names(), []string{"b"}) {
		t.Errorf("one node:\n%s", text(t, f))
	}
}

func TestInvalidEditsAreRejected(t *testing.T) {
	for want, edit := range map[string]func(*File){
		"choose one":                func(f *File) { f.Set("nodelist.node.name", "x") },
		"no section":                func(f *File) { f.Set("nodelist.node.2.name", "x") },
		"is not a path":             func(f *File) { f.Set("token", "1") },
		"one line":                  func(f *File) { f.Set("totem.token", "1\njoin: 2") },
		"soon":                      func(f *File) { f.Set("totem.token", "soon") },
		"already":                   func(f *File) { f.AddNode(Node{"c", []string{"192.0.2.2"}}) },
		"the listed nodes are a, b": func(f *File) { f.RemoveNode("c") },
	} {
		f := Edit(pair)
		edit(f)
		if _, err := f.Text(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func FuzzSetThenDelete(f *testing.F) {
	f.Add(pair, "quorum.device.net.host")
	f.Add("a {\n}", "0.a.0.b")
	f.Fuzz(func(t *testing.T, text, path string) {
		file := Edit(text)
		if file.Set(path, "v"); file.Err() == nil && file.Value(path) != "v" {
			t.Errorf("reads back %q", file.Get(path))
		}
		file.Delete(path)
		file.AddNode(Node{Name: path})
	})
}
