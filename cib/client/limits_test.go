// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// limitResources fails the test if peak memory or CPU time exceeds the given limit. It
// measures CPU time rather than elapsed time, so that other programs do not affect the
// result. The test is skipped in short mode, which may run under the race detector.
func limitResources(t *testing.T, bytes uint64, cpu time.Duration) {
	t.Helper()
	tier.RequireFull(t)
	used := func() time.Duration {
		var r syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
			t.Fatal(err)
		}
		return time.Duration(r.Utime.Nano() + r.Stime.Nano())
	}
	began := used()
	t.Cleanup(func() {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		took := used() - began
		t.Logf("%d MiB, %v", m.Sys>>20, took.Round(time.Millisecond))
		if m.Sys > bytes || took > cpu {
			t.Errorf("%d MiB and %v, want at most %d MiB and %v", m.Sys>>20, took, bytes>>20, cpu)
		}
	})
}

// disableValidation turns off schema validation, so that the document may contain any
// element.
func disableValidation(t *testing.T, c cib.Store) {
	t.Helper()
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpModify, Data: []byte(`<cib validate-with="none"/>`)}); err != nil {
		t.Fatal(err)
	}
}

// For each limit, this test sends the largest request that is accepted and one that is just too large.
// docs/operations/security.md lists the limits and their error messages.
func TestRequestLimitsMatchTheDocumentation(t *testing.T) {
	limitResources(t, 1<<30, 30*time.Second)
	c, _ := serve(t)
	disableValidation(t, c)
	lim := document.DefaultLimits()
	others := 0
	for line := range strings.Lines(text(t, c)) {
		if !strings.Contains(line, "</") {
			others++
		}
	}
	create := func(data string) cib.Request {
		return cib.Request{Op: cib.OpReplace, Section: "resources", Data: []byte("<resources>" + data + "</resources>")}
	}
	for _, row := range []struct {
		name  string
		limit int
		words string
		of    func(n int) cib.Request
	}{
		{"bytes of a request", cib.MaxRequest, "Request of 16777217 bytes exceeds the limit of 16777216", func(n int) cib.Request {
			req := create("")
			req.Data = append(req.Data, bytes.Repeat([]byte(" "), n-len(req.Data))...)
			return req
		}},
		{"elements inside each other", lim.Depth, "elements nest deeper than 256", func(n int) cib.Request {
			n -= 3 // subtract the enclosing cib, configuration and resources elements
			return create(strings.Repeat("<a>", n) + strings.Repeat("</a>", n))
		}},
		{"attributes of an element", lim.Attrs, "has more than 256 attributes", func(n int) cib.Request {
			var b strings.Builder
			for i := range n {
				fmt.Fprintf(&b, ` a%d="1"`, i)
			}
			return create("<a" + b.String() + "/>")
		}},
		{"bytes of a value", lim.Value, "exceeds 1048576 bytes", func(n int) cib.Request {
			return create(`<a v="` + strings.Repeat("v", n) + `"/>`)
		}},
		{"bytes of a value that is written with escapes", lim.Value / 4, "has 1048580 bytes, but the limit is 1048576", func(n int) cib.Request {
			return create(`<a v="` + strings.Repeat(">", n) + `"/>`)
		}},
		{"bytes of a text that is written with escapes", lim.Value / 4, "has 1048580 bytes, but the limit is 1048576", func(n int) cib.Request {
			return create("<a>" + strings.Repeat(">", n) + "</a>")
		}},
		{"bytes of a name", lim.Name, "exceeds 256 bytes", func(n int) cib.Request {
			return create("<" + strings.Repeat("a", n) + "/>")
		}},
		{"bytes of an XPath", xpath.MaxExpression, "longer than 8192 bytes", func(n int) cib.Request {
			return cib.Request{Op: cib.OpQuery, XPath: "/cib" + strings.Repeat(" ", n-len("/cib"))}
		}},
		{"bytes of a request's ID", cib.MaxID, "longer than 128 bytes", func(n int) cib.Request {
			return cib.Request{Op: cib.OpBump, ID: strings.Repeat("i", n)}
		}},
		{"elements", lim.Elements, "more than 1000000 elements", func(n int) cib.Request {
			return create(strings.Repeat("<a/>", n-others))
		}},
	} {
		if _, err := c.Do(t.Context(), row.of(row.limit)); err != nil {
			t.Errorf("%d %s are refused: %.200v", row.limit, row.name, err)
		}
		if _, err := c.Do(t.Context(), row.of(row.limit+1)); err == nil || !strings.Contains(err.Error(), row.words) {
			t.Errorf("%d %s: %.200v, want %q", row.limit+1, row.name, err, row.words)
		}
	}
}

// This test checks that replace and modify requests are fast even if they change 50,000 elements at once. It also
// checks that the daemon refuses a patchset that would take minutes to apply.
func TestBulkChangesAreFast(t *testing.T) {
	limitResources(t, 1<<30, 20*time.Second)
	c, _ := serve(t)
	disableValidation(t, c)
	const many = 50_000
	list := func(format string) []byte {
		var b strings.Builder
		for i := range many {
			fmt.Fprintf(&b, format, i)
		}
		return []byte(b.String())
	}
	do := func(op cib.Op, section, tag string, content []byte) error {
		_, err := c.Do(t.Context(), cib.Request{Op: op, Section: section, Data: fmt.Appendf(nil, "<%s>%s</%[1]s>", tag, content)})
		return err
	}
	if err := do(cib.OpReplace, "resources", "resources", list(`<a id="x%d"/>`)); err != nil {
		t.Fatal(err)
	}
	if err := do(cib.OpModify, "resources", "resources", list(`<a id="x%d" v="1"/>`)); err != nil {
		t.Error(err)
	}
	if n := strings.Count(text(t, c), `v="1"`); n != many {
		t.Errorf("%d elements were changed", n)
	}
	err := do(cib.OpApplyPatch, "", "diff", list(`<change operation="delete" path="/cib/configuration/resources/a[@id='x%d']"/>`))
	if err == nil || !strings.Contains(err.Error(), "A patchset of 50000 changes would take too long to apply") {
		t.Errorf("the patchset: %v", err)
	}
}

func TestOversizedNodeAttributeIsRefused(t *testing.T) {
	c, _ := serve(t)
	put(t, c, "nodes", `<node id="1" uname="node1"/>`)
	set := func(name, value int) error {
		return c.SetAttr(t.Context(), cib.AttrUpdate{Node: "node1", Name: strings.Repeat("n", name), Value: strings.Repeat("v", value)})
	}
	if err := set(attrs.MaxName, attrs.MaxValue); err != nil {
		t.Errorf("the largest attribute is refused: %.200v", err)
	}
	for _, size := range [][2]int{{attrs.MaxName + 1, 1}, {1, attrs.MaxValue + 1}} {
		if err := set(size[0], size[1]); err == nil || !strings.Contains(err.Error(), "invalid attribute name") {
			t.Errorf("a name of %d bytes with a value of %d: %.200v", size[0], size[1], err)
		}
	}
}

// This test fills the CIB to the last byte, and checks that it can still be queried, watched, stored and loaded.
func TestLargestDocumentIsUsable(t *testing.T) {
	limitResources(t, 3<<30, 2*time.Minute)
	dir := t.TempDir()
	c, stop := serveIn(t, dir)
	disableValidation(t, c)
	limit := document.DefaultLimits().Size
	// Each '>' takes four bytes when escaped.
	full := func(id, n int) string {
		return fmt.Sprintf(`<a id="%d" v="%s%s"/>`, id, strings.Repeat(">", n/4), strings.Repeat("v", n%4))
	}
	piece := document.DefaultLimits().Value
	put := func(data string) error {
		_, err := c.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(data)})
		return err
	}
	many := "<b>"
	for i := 10; i < 73; i++ {
		many += full(i, piece)
	}
	if err := put(many + "</b>"); err != nil {
		t.Fatal(err)
	}
	id, length := 73, len(text(t, c))
	line := len("      " + full(id, 0) + "\n")
	if err := put(full(id, limit-length-line+1)); err == nil || !strings.Contains(err.Error(), "larger than 67108864 bytes") {
		t.Errorf("a byte too much: %.200v", err)
	}
	if err := put(full(id, limit-length-line)); err != nil {
		t.Fatalf("the largest document is refused: %.200v", err)
	}
	if n := len(text(t, c)); n != limit {
		t.Errorf("the largest document has %d bytes, want %d", n, limit)
	}
	checkUsable(t, c, id)
	before := text(t, c)
	stop()
	c, _ = serveIn(t, dir)
	if text(t, c) != before {
		t.Error("the document changed across a restart")
	}
}

// checkUsable checks that a document of the maximum size can be read, watched and written.
func checkUsable(t *testing.T, c *Client, id int) {
	t.Helper()
	w, err := c.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = w.Close() }()
	ch, err := w.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := document.Parse(ch.Snapshot); err != nil {
		t.Errorf("the watch has an unreadable document: %v", err)
	}
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpModify, Section: "resources", Data: fmt.Appendf(nil, `<a id="%d" v="short"/>`, id)}); err != nil {
		t.Errorf("a write is refused: %.200v", err)
	}
	if ch, err = w.Next(t.Context()); err != nil || len(ch.Patchset) == 0 {
		t.Errorf("the watch did not deliver the write: %v", err)
	}
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpQuery, XPath: "//*"}); err == nil || !strings.Contains(err.Error(), "more than 67108864 bytes") {
		t.Errorf("query for //*: got %.200v, want a size limit error", err)
	}
}
