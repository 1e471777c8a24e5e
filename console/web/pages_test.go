// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	xhtml "golang.org/x/net/html"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/simulate"
)

// FuzzPagesEscapeNames checks that the pages escape the text that they take from the CIB. It turns off schema
// validation, and inserts the fuzzed text into resource names, node names, attributes and other values in the CIB.
func FuzzPagesEscapeNames(f *testing.F) {
	for _, seed := range []string{`<zz zz="1">`, `" zz='`, `' zz="`, "</textarea></title></select><zz>", "\u202e\u009b\r\n\t", "&lt;%zz#?"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		withExampleCluster(t, func(c client) {
			root := consoletest.Configure(t, c.Root(),
				"primitive import ocf:x:y description=TEXT params port=TEXT\nnode 3: node3 attributes TEXT=TEXT\nrsc_ticket t TEXT: shop")
			simulate.Simulate(root, simulate.Options{Inject: simulate.Injections{Ops: []string{"report_monitor_10000@node1=1"}}})
			document.Set(root, "validate-with", "none")
			x := "Q" + document.EscapeAttr(text)
			root, err := document.Parse([]byte(strings.NewReplacer(
				"TEXT", x, "Simulated", x, "node3", "n"+x, "report", "r"+x).Replace(string(document.Compact(root)))))
			if err != nil {
				return // a CIB cannot contain this text
			}
			c.Set(root)
			c = c.as("hacluster")
			c.expect("GET /", "", http.StatusOK, "rQ", "nQ")
			for _, path := range append(allPages(), address("/service", "id", "rQ"+text), address("/edit", "form", "node", "id", "nQ"+text)) {
				checkText(t, path, c.expect("GET "+path, "", http.StatusOK))
			}
			checkText(t, "plan", c.expect("POST /plan", view.Query("do", "fence", "node", "nQ"+text), http.StatusOK))
		})
	})
}

func checkText(t *testing.T, path, page string) {
	if strings.HasPrefix(path, "/input") { // a download
		return
	}
	if !quote.Plain(strings.NewReplacer("\n", "", "\t", "").Replace(page)) || strings.Contains(page, "ZgotmplZ") {
		t.Errorf("%s contains control characters, or a value that the template rejected", path)
	}
	doc, _ := xhtml.Parse(strings.NewReader(page))
	for n := range doc.Descendants() {
		if n.Type == xhtml.ElementNode && (n.Data == "zz" || slices.ContainsFunc(n.Attr, func(a xhtml.Attribute) bool { return a.Key == "zz" })) {
			t.Errorf("%s contains injected markup in element %s %v", path, n.Data, n.Attr)
		}
	}
}

func TestAssetsStayWithinSizeBudget(t *testing.T) {
	entries, _ := files.ReadDir("assets")
	size := map[string]int64{}
	for _, e := range entries {
		info, _ := e.Info()
		size[filepath.Ext(e.Name())] += info.Size()
		size["all"] += info.Size()
	}
	if t.Log(size); size[".js"] > 60_000 || size[".css"] > 30_000 || size["all"] > 150_000 {
		t.Error("the assets exceed their size budget")
	}
}

func large(t testing.TB, nodes, services int) client {
	var text strings.Builder
	for i := range services - 4 {
		fmt.Fprintf(&text, "primitive job%d ocf:x:y op monitor interval=10s\n", i)
	}
	return serve(t, consoletest.CIB(t, nodes, consoletest.Shop+text.String()))
}

func TestStatusPageListsProblemsFirstInLargeCluster(t *testing.T) {
	c := large(t, 9, 50)
	c.configure("primitive import ocf:x:y meta target-role=Stopped")
	c = c.as("hacluster")
	if first := between(c.expect("GET /", "", http.StatusOK, "10 more services", "Filter by"), `id="row-`, `"`); first != "report" {
		t.Errorf("the first row is %s, want report", first)
	}
	c.expect("GET /?filter=shop-web", "", http.StatusOK, "running on node3")
}

func cpu() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkStatus renders the status page for 16 nodes and 500 services, each time for a new
// version of the CIB.
func BenchmarkStatus(b *testing.B) {
	c := large(b, 16, 500).as("hacluster")
	c.do("GET /", "")
	began := cpu()
	for b.Loop() {
		changed := c.server.accounts["hacluster"].feed.Changed()
		c.Set(document.NewDraft(c.Root()).Root())
		<-changed
		c.expect("GET /", "", http.StatusOK, "All 500 services are up")
	}
	b.ReportMetric(float64((cpu()-began).Milliseconds())/float64(b.N), "cpu-ms/op")
}

// BenchmarkPlan plans a standby in a cluster of 16 nodes and 500 services.
func BenchmarkPlan(b *testing.B) {
	c := large(b, 16, 500).as("hacluster")
	for b.Loop() {
		c.expect("POST /plan", "do=standby&node=node1", http.StatusOK, "is promoted on")
	}
}
