// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"os"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// This test checks that writes to the root element or to the whole document are on disk when they are
// acknowledged. After each write, it loads a copy of the CIB directory, in which cib.xml has not been rewritten yet.
func TestWritesToRootElementAreStoredWhenAcknowledged(t *testing.T) {
	const sections = `<crm_config/><nodes/><resources/><constraints/>`
	whole := func(attrs, body string) cib.Request {
		return cib.Request{Op: cib.OpReplace, Force: true, Data: []byte(`<cib epoch="1" num_updates="0" ` + attrs + `>` + body + `</cib>`)}
	}
	modify := func(data string) cib.Request { return cib.Request{Op: cib.OpModify, Data: []byte(data)} }
	const unchecked = `admin_epoch="0" validate-with="none"`
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		e := openLoneNode(t, dir, t.TempDir())
		for i, req := range []cib.Request{
			modify(`<cib validate-with="pacemaker-3.5"/>`),
			{Op: cib.OpUpgrade},
			{Op: cib.OpBump},
			modify(`<cib remote-tls-port="1234"/>`),
			{Op: cib.OpErase},
			modify(`<cib admin_epoch="7"/>`),
			whole(unchecked, `<status/><!-- quorate sha256 00 --><configuration>`+sections+`</configuration>`),
			whole(unchecked, `<configuration>`+sections+`<a id="x">one<b id="y"/>two</a></configuration><status/>`),
			{Op: cib.OpDelete, XPath: "//b"},
			whole(unchecked, "<configuration>"+sections+"<!--</change>\n--></configuration>"),
			whole(unchecked+` id="root"`, `text<configuration>`+sections+`</configuration><status/>`),
			{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="p" class="lsb" type="x"/>`)},
		} {
			if _, err := e.Do(t.Context(), req); err != nil {
				t.Fatalf("write %d: %v", i, err)
			}
			synctest.Wait()
			image := t.TempDir()
			if err := os.CopyFS(image, os.DirFS(dir)); err != nil {
				t.Fatal(err)
			}
			store, err := disk.Open(image, 0)
			if err != nil {
				t.Fatal(err)
			}
			got, notes := store.Load()
			want := e.current.Load().root
			text := func(section string) (string, string) {
				return string(document.Compact(document.Child(got, section))), string(document.Compact(document.Child(want, section)))
			}
			if stored, live := text("configuration"); len(notes) > 0 || stored != live || !operation.HaveSameSettings(got, want) {
				t.Errorf("write %d: notes %v\n got %s\nwant %s", i, notes, document.Compact(got), document.Compact(want))
			}
		}
	})
}
