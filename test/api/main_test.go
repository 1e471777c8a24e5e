// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// released holds the files of a small project's release.
var released = map[string]string{
	"go.mod":     "module example.com/project\n\ngo 1.27\n",
	"buf.yaml":   "version: v2\nmodules:\n  - path: proto\nbreaking:\n  use:\n    - FILE\n",
	acceptedFile: "",
	"proto/store.proto": `syntax = "proto3";
package store;
message Request { string name = 1; }
`,
	"store/store.go": `package store
import "example.com/project/internal/conn"
const Limit = 1
type Store interface{ Get() string }
func Open() {}
func Dial() *conn.Conn { return nil }
`,
	"extra/extra.go": "package extra\n",
	"internal/conn/conn.go": `package conn
type Conn struct{ base }
type base struct{}
func (base) Flush() {}
func (*Conn) Close() {}
func Helper() {}
`,
}

// A project is a Git repository whose first commit is the release.
type project struct {
	t *testing.T
	config
}

func newProject(t *testing.T) project {
	t.Helper()
	// Starting buf is slow, so only the tests that change a .proto file replace "true" with it.
	p := project{t, config{tree: t.TempDir(), buf: "true"}}
	for path, text := range released {
		p.write(path, text)
	}
	p.git("init", "-q")
	p.release = p.commit()
	return p
}

func (p project) write(path, text string) {
	p.t.Helper()
	path = filepath.Join(p.tree, path)
	if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		p.t.Fatal(err)
	}
}

func (p project) git(args ...string) string {
	p.t.Helper()
	p.t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	// A commit hook that runs the checks sets these variables to the developer's own repository.
	argv := []string{"env", "-u", "GIT_DIR", "-u", "GIT_INDEX_FILE", "-u", "GIT_WORK_TREE"}
	argv = append(argv, "git", "-c", "user.name=test", "-c", "user.email=test@example.com")
	out, err := output(p.t.Context(), p.tree, append(argv, args...)...)
	if err != nil {
		p.t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

func (p project) commit() string {
	p.t.Helper()
	p.git("add", ".")
	p.git("commit", "-q", "--allow-empty", "-m", "change")
	return p.git("rev-parse", "HEAD")
}

func (p project) expect(wantStatus int, wantText string) {
	p.t.Helper()
	var out strings.Builder
	if status := run(p.t.Context(), p.config, &out); status != wantStatus || !strings.Contains(out.String(), wantText) {
		p.t.Errorf("exit status %d, want %d and the text %q:\n%s", status, wantStatus, wantText, out.String())
	}
}

func TestOnlyIncompatibleChangesFail(t *testing.T) {
	const store, conn, proto = "store/store.go", "internal/conn/conn.go", "proto/store.proto"
	for _, tt := range []struct {
		name, file, from, to string
		status               int
		text                 string
	}{
		{"added function", store, "func Open", "func New() {}\nfunc Open", 0, ""},
		{"added field", proto, "= 1;", "= 1; int32 size = 2;", 0, ""},
		{"removed internal function", conn, "func Helper() {}", "", 0, ""},
		{"removed function", store, "func Open() {}", "", exitIncompatible, "./store: Open: removed"},
		{"added interface method", store, "Get() string", "Get() string; Put()", exitIncompatible, "Store.Put: added"},
		{"removed package", "extra/extra.go", "package extra", "package main", exitIncompatible, "./extra: package removed"},
		{"removed method of an exposed type", conn, "Close", "close", exitIncompatible, "(*Conn).Close: removed"},
		{"removed promoted method", conn, "Flush", "flush", exitIncompatible, "Flush"},
		{"renumbered field", proto, "= 1;", "= 2;", exitIncompatible, `field "1" with name "name"`},
		{"invalid Go file", store, "*conn.Conn", "*conn.Missing", exitFailed, "does not compile"},
		{"invalid .proto file", proto, "= 1;", "=;", exitIncompatible, "store.proto:3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newProject(t)
			if tt.file == proto {
				p.buf = cmp.Or(os.Getenv("BUF"), "buf")
			}
			if !strings.Contains(released[tt.file], tt.from) {
				t.Fatalf("%s does not contain %q", tt.file, tt.from)
			}
			p.write(tt.file, strings.Replace(released[tt.file], tt.from, tt.to, 1))
			p.expect(tt.status, tt.text)
		})
	}
}

func TestAcceptedChangeNeedsAReasonAndMustBeExact(t *testing.T) {
	p := newProject(t)
	setLimit := func(n string) {
		p.write("store/store.go", strings.Replace(released["store/store.go"], "Limit = 1", "Limit = "+n, 1))
	}
	const change = "./store: Limit: value changed from 1 to 2\n"
	setLimit("2")
	p.write(acceptedFile, "# A header.\n\n"+change)
	p.expect(exitFailed, "has no reason")
	p.write(acceptedFile, "# The limit was wrong.\n"+change)
	p.expect(0, "")
	setLimit("3")
	p.expect(exitIncompatible, "from 1 to 3")
	setLimit("1")
	p.expect(exitIncompatible, "no longer exist")
}

func TestAcceptedChangeToALongConstantDoesNotHideTheNext(t *testing.T) {
	p := newProject(t)
	setScript := func(end string) {
		p.write("extra/extra.go", `package extra; const Script = "`+strings.Repeat("x", 100)+end+`"`)
	}
	setScript("a")
	p.release = p.commit()
	setScript("b")
	findings, err := compare(t.Context(), p.config)
	if err != nil {
		t.Fatal(err)
	}
	p.write(acceptedFile, "# The script was wrong.\n"+strings.Join(findings[0].lines, "\n"))
	p.expect(0, "")
	setScript("c")
	p.expect(exitIncompatible, "Script: value changed")
}

func TestShallowCloneIsExplained(t *testing.T) {
	p := newProject(t)
	p.commit()
	clone := t.TempDir()
	p.git("clone", "-q", "--depth=1", "file://"+p.tree, clone)
	p.tree = clone
	p.expect(exitFailed, "git fetch --unshallow")
}

func TestMovedPackageIsCheckedThroughItsForwarder(t *testing.T) {
	const forwarder = `// Deprecated: This package has moved to [example.com/project/new/store].
package store
import ("example.com/project/internal/conn"; "example.com/project/new/store")
const Limit = store.Limit
type Store = store.Store
func Open() { store.Open() }
func Dial() *conn.Conn { return store.Dial() }
`
	for _, tt := range []struct{ name, from, to, text string }{
		{"complete", "", "", ""},
		{"missing function", "func Open() { store.Open() }", "", "Open: not forwarded"},
		{"copied type", "Store = store.Store", "Store store.Store", "Store: not forwarded"},
		{"other value", "= store.Limit", "= 2", "Limit: not forwarded"},
		{"variable for a function", "func Open() { store.Open() }", "var Open = store.Open", "Open: not forwarded"},
		{"changed method", "Get() string", "Get() int", "./store: Store.Get: changed"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newProject(t)
			p.git("rm", "-q", "store/store.go")
			p.write("new/store/store.go", strings.Replace(released["store/store.go"], tt.from, tt.to, 1))
			p.write("store/deprecated.go", strings.Replace(forwarder, tt.from, tt.to, 1))
			if tt.text == "" {
				p.expect(0, "")
			} else {
				p.expect(exitIncompatible, tt.text)
			}
		})
	}
}
