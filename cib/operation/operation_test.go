// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func meta() Meta {
	return Meta{Node: "node1", Client: "test", User: "root", Written: "Fri Nov 20 12:00:00 2026"}
}

// TestOperationsProduceExpectedDocuments runs the scripts in testdata. The command "cib"
// sets the document's sections. Any other command is an operation, with the arguments
// section, xpath and flags. The output shows the version and the changes, or the query
// result, or the error.
func TestOperationsProduceExpectedDocuments(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var root *etree.Element
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "cib" {
				root = document.Empty("")
				in, err := document.Parse([]byte("<in>" + d.Input + "</in>"))
				if err != nil {
					t.Fatalf("%s: %v", d.Pos, err)
				}
				for c := range document.Children(in, "") {
					tags, _ := document.SectionPath(c.Tag)
					parent := document.At(root, tags[:len(tags)-1]...)
					if old := document.Child(parent, c.Tag); old != nil {
						parent.RemoveChild(old)
					}
					parent.AddChild(document.Clone(c))
				}
				return ""
			}
			req := request(t, d)
			if req.Op == cib.OpQuery {
				res, err := Query(root, req)
				if err != nil {
					return refusal(t, err)
				}
				return string(res.Output)
			}
			m := meta()
			m.KeepStatus = d.HasArg("keep-status")
			before := string(document.Compact(root))
			out, err := Apply(root, req, m)
			if string(document.Compact(root)) != before {
				t.Fatalf("%s: Apply changed its input", d.Pos)
			}
			if err != nil {
				return refusal(t, err)
			}
			text := fmt.Sprintf("version %s changed=%t config=%t\n", out.Result.Version, out.Changed, out.Config)
			text += describeChanges(root, out.Root)
			if !d.HasArg("forget") {
				root = out.Root
			}
			return text
		})
	})
}

func request(t *testing.T, d *datadriven.TestData) cib.Request {
	t.Helper()
	req := cib.Request{Op: cib.Op("cib_" + d.Cmd), Data: []byte(strings.TrimSpace(d.Input))}
	if d.Cmd == "delete_all" {
		req.Op = cib.OpDeleteAll
	}
	for _, a := range d.CmdArgs {
		switch a.Key {
		case "section":
			req.Section = a.Vals[0]
		case "xpath":
			req.XPath = strings.ReplaceAll(a.Vals[0], "~", "=")
		case "create":
			req.CanCreate = true
		case "no-children":
			req.NoChildren = true
		case "paths":
			req.NodePath = true
		case "user":
			req.User = a.Vals[0]
		case "force":
			req.Force = true
		case "forget", "keep-status":
		default:
			t.Fatalf("%s: unknown argument %s", d.Pos, a.Key)
		}
	}
	return req
}

func refusal(t *testing.T, err error) string {
	t.Helper()
	var ce *cib.Error
	if !errors.As(err, &ce) {
		t.Fatalf("error %v is not a cib.Error", err)
	}
	reason := ""
	if _, why, ok := strings.Cut(err.Error(), "acl: denied: "); ok {
		reason = strings.TrimSuffix(why, ")") + "\n"
	}
	return fmt.Sprintf("error %d: %s\n%s%s", ce.Code, ce.Msg, reason, ce.Output)
}

// describeChanges returns a short description of the differences between two documents.
func describeChanges(a, b *etree.Element) string {
	diff := patch.Make(a, b)
	if diff == nil {
		return ""
	}
	var out strings.Builder
	for c := range document.Children(diff, "change") {
		op, path := document.Get(c, "operation"), document.Get(c, "path")
		fmt.Fprintf(&out, "%s %s", op, path)
		if p, ok := document.Lookup(c, "position"); ok {
			out.WriteString(" " + p)
		}
		for at := range document.Children(document.Child(c, "change-list"), "") {
			fmt.Fprintf(&out, " %s=%q", document.Get(at, "name"), document.Get(at, "value"))
		}
		if op == "create" {
			out.WriteString(" ")
			for e := range document.Children(c, "") {
				out.Write(document.Compact(e))
			}
		}
		out.WriteString("\n")
	}
	return out.String()
}

// drawRequest returns a random write to a small set of elements that refer to each other.
func drawRequest(t *rapid.T) cib.Request {
	one := func(label string, of ...string) string { return rapid.SampledFrom(of).Draw(t, label) }
	id := one("id", "p", "q", "r")
	req := cib.Request{
		Op: rapid.SampledFrom([]cib.Op{
			cib.OpCreate, cib.OpModify, cib.OpModify, cib.OpDelete, cib.OpReplace, cib.OpDeleteAll, cib.OpErase, cib.OpBump,
		}).Draw(t, "op"),
		CanCreate: rapid.Bool().Draw(t, "create"), DryRun: rapid.IntRange(0, 5).Draw(t, "dry run") == 0,
	}
	switch one("thing", "primitive", "group", "constraint", "state", "paths", "schema") {
	case "primitive":
		req.Section = one("section", "resources", "")
		req.Data = fmt.Appendf(nil, `<primitive id=%q class="lsb" type=%q><meta_attributes id="%s-m%s"/></primitive>`,
			id, one("type", "x", "y", "z"), id, one("set", "", "1"))
	case "group":
		req.Section = "resources"
		req.Data = fmt.Appendf(nil, `<group id="g"><primitive id=%q class="lsb" type="x"/></group>`, id)
	case "constraint":
		req.Section = "constraints"
		req.Data = fmt.Appendf(nil, `<rsc_location id="l" rsc=%q node="n" score=%q/>`, id, one("score", "1", "INFINITY", "much"))
	case "state":
		req.Section = "status"
		req.Data = fmt.Appendf(nil, `<node_state id=%q crmd="online"><lrm id="1"/></node_state>`, id)
	case "paths":
		req.XPath = one("path", "//primitive", "//meta_attributes", "//group", "//rsc_location", "//node_state[@id='p']")
		req.Data = fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, id)
	case "schema":
		req.Data = fmt.Appendf(nil, `<cib validate-with=%q/>`, one("schema", "pacemaker-2.0", "pacemaker-3.9", "none"))
	}
	return req
}

// The information that a Series caches between writes must not affect any result.
func TestCachingDoesNotChangeWriteResults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := document.Empty(""), document.Empty("")
		var series Series
		var last cib.Version
		for range rapid.IntRange(1, 20).Draw(t, "requests") {
			req := drawRequest(t)
			outA, errA := Apply(a, req, meta())
			before := string(document.Compact(b))
			outB, errB := series.Next(b, req, meta())
			if string(document.Compact(b)) != before {
				t.Fatalf("%+v changed the document that others read", req)
			}
			if fmt.Sprint(errA) != fmt.Sprint(errB) {
				t.Fatalf("%v and %v", errA, errB)
			}
			if errA != nil || req.DryRun {
				continue
			}
			if outA.Changed {
				diff := patch.Make(b, outB.Root)
				got, err := patch.Apply(document.Clone(a), diff)
				if err != nil || !document.Equal(got, outA.Root) {
					t.Fatalf("the patchset does not lead to the document: %v", err)
				}
				if v := outA.Result.Version; v.Compare(last) <= 0 {
					t.Fatalf("version %s after %s", v, last)
				}
				last = outA.Result.Version
			}
			a, b = outA.Root, outB.Root
			if document.Digest(a) != document.Digest(b) {
				t.Fatal("the documents differ")
			}
		}
	})
}

func BenchmarkWriteIn100KB(b *testing.B) {
	root := document.Empty("")
	for i := range 400 {
		p := document.Add(document.Section(root, "resources"), "primitive",
			"id", fmt.Sprint("rsc", i), "class", "ocf", "provider", "heartbeat", "type", "IPaddr2")
		document.Add(document.Add(p, "meta_attributes", "id", fmt.Sprint("rsc", i, "-m")), "nvpair",
			"id", fmt.Sprint("rsc", i, "-m-r"), "name", "target-role", "value", "Started")
	}
	document.Add(document.Section(root, "status"), "node_state", "id", "1", "uname", "node1", "crmd", "offline")
	b.Logf("%d bytes", len(document.Format(root)))
	writes := map[string]string{
		"status": `<node_state id="1" crmd="%d"/>`, "resources": `<primitive id="rsc200" description="%d"/>`,
	}
	for section, data := range writes {
		b.Run(section, func(b *testing.B) {
			var series Series
			for i := 0; b.Loop(); i++ {
				req := cib.Request{Op: cib.OpModify, Section: section, Data: fmt.Appendf(nil, data, i)}
				out, err := series.Next(root, req, meta())
				if err != nil || !out.Changed {
					b.Fatal(err)
				}
				root = out.Root
			}
		})
	}
}
