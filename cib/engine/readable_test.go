// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// A write must be refused if its user name contains a control character, for example from a typo in "cibadmin
// --user". The name is copied into the update-user attribute, where it would make the stored CIB unreadable.
func TestControlCharacterInUserNameDoesNotDamageStoredCIB(t *testing.T) {
	for user, accepted := range map[string]bool{"alice": true, "alice\x1b[D": false} {
		dir := t.TempDir()
		e := start(t, cibtest.NewNet().Bus(1, "node1"), dir, nil)
		if err := create(t.Context(), e, "first"); err != nil {
			t.Fatal(err)
		}
		data := []byte(`<primitive id="second" class="lsb" type="x"/>`)
		_, err := e.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "resources", Data: data, User: user})
		if (err == nil) != accepted {
			t.Errorf("user %q: %v", user, err)
		}
		_ = e.Close()
		got := text(t, start(t, cibtest.NewNet().Bus(1, "node1"), dir, nil))
		if !strings.Contains(got, `id="first"`) || strings.Contains(got, `id="second"`) != accepted {
			t.Errorf("user %q: the CIB after a restart is\n%s", user, got)
		}
	}
}

// awkwardOperands returns XML fragments for use as the data of write requests. Each fragment is valid by itself.
// Once inserted into a document, however, a fragment might exceed a parser limit or lose a namespace declaration.
func awkwardOperands() []string {
	lim := document.DefaultLimits()
	half := strings.Repeat("h", lim.Value/2+1)
	attrs := func(prefix string) string {
		var b strings.Builder
		for i := range lim.Attrs/2 + 1 {
			fmt.Fprintf(&b, ` %s%d=""`, prefix, i)
		}
		return b.String()
	}
	nested := func(depth int) string { return strings.Repeat("<a>", depth) + strings.Repeat("</a>", depth) }
	return []string{
		`<a/>`, `<b/>`, `<a><b/></a>`, `<a v="&#9;é"><!-- quorate mark 1 2 --></a>`,
		`<a xmlns:x="u" x:v="1"/>`, `<a xmlns:x="u"><b x:v="1"/></a>`, `<a xmlns:x="u"><x:b/></a>`,
		`<status xmlns:x="u"><a x:v="1"/></status>`, `<resources xmlns:x="u"><x:a/></resources>`,
		`<cib xmlns:x="u"><status x:v="1"/></cib>`,
		`<diff format="2" xmlns:x="u"><change operation="create" path="/cib/status"><x:a/></change></diff>`,
		"<a" + attrs("p") + "/>", "<a" + attrs("q") + "/>", nested(lim.Depth - 3), nested(lim.Depth - 1),
		"<" + strings.Repeat("n", lim.Name) + "/>", `<a v="` + strings.Repeat(">", lim.Value/3) + `"/>`,
		"<a>" + half + "<b/>" + half + "</a>", `<a id="` + half + `"><a id="` + half + `"><b/></a></a>`,
	}
}

// A writeChecker applies writes to a CIB that has no schema, and stores and reloads each result.
type writeChecker struct {
	dir    string
	store  *disk.Store
	series operation.Series
	root   *etree.Element
}

func newWriteChecker(t rapid.TB, dir string) *writeChecker {
	store, err := disk.Open(dir, 1)
	if err != nil {
		t.Fatal(err)
	}
	c := &writeChecker{dir: dir, store: store, root: document.Empty("none")}
	if err := store.Save(c.root); err != nil {
		t.Fatal(err)
	}
	return c
}

// The write method applies a request and reports whether it was accepted. It fails the test if the
// resulting document cannot be read back.
func (c *writeChecker) write(t rapid.TB, req cib.Request, meta operation.Meta) bool {
	_, errWhole := operation.Apply(c.root, req, meta)
	out, err := c.series.Next(c.root, req, meta)
	if (err == nil) != (errWhole == nil) {
		t.Fatalf("the incremental check returns %v, the complete check %v", err, errWhole)
	}
	if err != nil || !out.Changed {
		return err == nil
	}
	c.root = out.Root
	texts := [][]byte{document.Format(c.root)}
	for section := range document.Children(c.root, "") {
		texts = append(texts, document.Compact(section))
	}
	for _, text := range texts {
		if _, err := document.Parse(text); err != nil {
			t.Fatalf("the result is unreadable: %v", err)
		}
	}
	if out.Config {
		c.checkStored(t)
	}
	return true
}

func (c *writeChecker) checkStored(t rapid.TB) {
	errAdd := c.store.Add(c.root)
	next, errOpen := disk.Open(c.dir, 1)
	if err := cmp.Or(errAdd, errOpen); err != nil {
		t.Fatal(err)
	}
	if root, notes := next.Load(); len(notes) > 0 || operation.VersionOf(root) != operation.VersionOf(c.root) {
		t.Fatalf("the stored result is not loaded: %.300v", fmt.Sprint(notes))
	}
}

func TestEveryAcceptedWriteCanBeReadBack(t *testing.T) {
	operands, base := awkwardOperands(), t.TempDir()
	ops := []cib.Op{cib.OpCreate, cib.OpCreate, cib.OpModify, cib.OpReplace, cib.OpDelete, cib.OpApplyPatch}
	names := rapid.OneOf(rapid.Just("name"), rapid.Just("nämé\t"), rapid.Just(""), rapid.String(),
		rapid.SampledFrom([]string{"a\x1b", "\xff", "\uffff", strings.Repeat("&", 1<<18)}))
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(base, "")
		if err != nil {
			t.Fatal(err)
		}
		c := newWriteChecker(t, dir)
		for range 6 {
			req := cib.Request{
				Op:        rapid.SampledFrom(ops).Draw(t, "op"),
				Section:   rapid.SampledFrom([]string{"resources", "status", ""}).Draw(t, "section"),
				XPath:     rapid.SampledFrom([]string{"", "", "//a", "//b"}).Draw(t, "xpath"),
				Data:      []byte(operands[rapid.IntRange(0, len(operands)-1).Draw(t, "operand")]),
				CanCreate: true,
			}
			var meta operation.Meta
			fields := []*string{&meta.User, &meta.Client, &meta.Node, &meta.Written}
			*fields[rapid.IntRange(0, len(fields)-1).Draw(t, "field")] = names.Draw(t, "name")
			c.write(t, req, meta)
		}
	})
}

// This test checks that the stored CIB remains readable after any deletion that is accepted. A deletion can exceed
// the XML parser's limits in two ways. First, the text before the deleted element and the text after it are joined
// into one longer text. Second, the log record of the deletion contains one path with the IDs of all the element's
// ancestors.
func TestDocumentIsReadableAfterDeletion(t *testing.T) {
	deleted := 0
	for _, operand := range awkwardOperands() {
		c := newWriteChecker(t, t.TempDir())
		created := c.write(t, cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(operand)}, operation.Meta{})
		if created && c.write(t, cib.Request{Op: cib.OpDelete, XPath: "//b"}, operation.Meta{}) {
			deleted++
		}
	}
	if deleted == 0 {
		t.Error("no write was accepted")
	}
}
