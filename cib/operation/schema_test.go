// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a write adds the validate-with attribute to a CIB that lacks it. The attribute can be
// missing from a saved or handwritten CIB.
func TestWriteAddsMissingSchemaName(t *testing.T) {
	for node, want := range map[string]string{"member": "pacemaker-3.9", "normal": "pacemaker-2.10"} {
		root := document.Empty("")
		document.Unset(root, "validate-with")
		document.Add(document.Section(root, "nodes"), "node", "id", "1", "uname", "n1", "type", node)
		write := func(op cib.Op, text string) *Outcome {
			t.Helper()
			out, err := Apply(root, cib.Request{Op: op, Section: "resources", Data: []byte(text)}, meta())
			if err != nil {
				t.Fatalf("%s: %v", op, err)
			}
			return &out
		}
		if got := document.Get(write(cib.OpCreate, `<primitive id="a" class="lsb" type="x"/>`).Root, "validate-with"); got != want {
			t.Errorf("type %s: the schema is now %q, want %s", node, got, want)
		}
		if got := document.Get(write(cib.OpUpgrade, "").Root, "validate-with"); got != "pacemaker-3.9" {
			t.Errorf("type %s: upgraded to %q", node, got)
		}
	}
}

// A request for a standalone file may use any encoding. A request for the live CIB must be UTF-8, so that
// replicas of every release can parse it.
func TestLiveCIBAcceptsOnlyUTF8(t *testing.T) {
	req := cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(
		"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><primitive id=\"a\" class=\"lsb\" type=\"x\" description=\"caf\xE9\"/>")}
	out, err := Apply(document.Empty(""), req, Meta{File: true})
	if err != nil || document.Get(document.Child(document.Section(out.Root, "resources"), "primitive"), "description") != "café" {
		t.Errorf("file: %v", err)
	}
	if _, err := Apply(document.Empty(""), req, meta()); err == nil {
		t.Error("the live CIB accepted a Latin-1 request, which replicas of ad9bb27 would refuse")
	}
}

func TestWritesWorkUnderMissingAndOldSchemas(t *testing.T) {
	add := cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="a" class="lsb" type="x"/>`)}
	for with, req := range map[string]cib.Request{"": add, "pacemaker-1.0": add, "pacemaker-3.10": {Op: cib.OpUpgrade}} {
		root := document.Empty(with)
		if with == "" {
			document.Unset(root, "validate-with")
		}
		if out, err := Apply(root, req, meta()); err != nil || !out.Changed {
			t.Errorf("schema %q: changed=%t, %v", with, out.Changed, err)
		}
	}
}

// This test checks that a change to a port for remote access is marked to be stored on disk, but does not
// increment the epoch.
func TestChangingRemotePortKeepsEpoch(t *testing.T) {
	for name, stored := range map[string]bool{"remote-tls-port": true, "remote-clear-port": true, "dc-uuid": false} {
		data := document.Compact(document.New("cib", name, "1234"))
		out, err := Apply(document.Empty(""), cib.Request{Op: cib.OpModify, Data: data}, meta())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if version := out.Result.Version.String(); out.Config != stored || version != "0.1.1" {
			t.Errorf("%s: Config is %t at version %s, want %t at 0.1.1", name, out.Config, version, stored)
		}
	}
}
