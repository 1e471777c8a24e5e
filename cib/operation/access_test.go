// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// These are the possible tags, classes and values of the elements in a random document. Permissions select
// elements by class. The value is the content that the permissions might hide. Each element also has an id.
var (
	things  = []string{"a", "b", "nvpair"}
	classes = []string{"x", "y"}
	secrets = []string{"0", "1"}
)

func pick(t *rapid.T, from []string, label string) string {
	return rapid.SampledFrom(from).Draw(t, label)
}

func anyThing(t *rapid.T, id string) *etree.Element {
	return document.New(pick(t, things, "tag"), "id", id, "class", pick(t, classes, "class"), "v", pick(t, secrets, "value"))
}

// anyOperand returns a new element, or a possibly modified copy of one in the document.
func anyOperand(t *rapid.T, root *etree.Element) *etree.Element {
	all := elementsWithValue(root)
	if len(all) == 0 || rapid.IntRange(0, 3).Draw(t, "new") == 0 {
		return anyThing(t, fmt.Sprint("n", rapid.IntRange(0, 3).Draw(t, "new id")))
	}
	e := rapid.SampledFrom(all).Draw(t, "old")
	return document.New(e.Tag, "id", document.ID(e), "class", pick(t, classes, "class"), "v", pick(t, secrets, "value"))
}

// elementsWithValue lists the elements that have a value attribute, which may hold a secret.
func elementsWithValue(root *etree.Element) []*etree.Element {
	var all []*etree.Element
	for e := range document.All(root, "") {
		if document.Get(e, "v") != "" {
			all = append(all, e)
		}
	}
	return all
}

func anyID(t *rapid.T) string { return fmt.Sprint("i", rapid.IntRange(0, 7).Draw(t, "id")) }

// anyDocument returns a CIB with up to ten elements in random places and random permissions for user u.
func anyDocument(t *rapid.T) *etree.Element {
	root := document.Empty("none")
	document.Add(document.Add(document.Section(root, "crm_config"), "cluster_property_set", "id", "o"),
		"nvpair", "id", "o-acl", "name", "enable-acl", "value", "true")
	places := []*etree.Element{document.Section(root, "resources"), document.Section(root, "constraints"), document.Section(root, "status")}
	for i := range rapid.IntRange(1, 10).Draw(t, "things") {
		e := anyThing(t, fmt.Sprint("i", i))
		rapid.SampledFrom(places).Draw(t, "place").AddChild(e)
		places = append(places, e)
	}
	document.Add(document.Section(root, "status"), "lrm_rsc_op", "id", "h")
	setFakeDigest(root)
	acls := document.Add(document.Section(root, "configuration"), "acls")
	document.Add(document.Add(acls, "acl_target", "id", "u"), "role", "id", "r")
	role := document.Add(acls, "acl_role", "id", "r")
	if rapid.Bool().Draw(t, "mostly allowed") {
		document.Add(role, "acl_permission", "id", "p", "kind", "write", "xpath", "//resources | //status")
	}
	for i := range rapid.IntRange(0, 6).Draw(t, "permissions") {
		document.Add(role, "acl_permission", "id", fmt.Sprint("p", i), "kind", pick(t, []string{"write", "read", "write", "deny"}, "kind"),
			"xpath", rapid.OneOf(
				rapid.Map(rapid.SampledFrom(things), func(s string) string { return "//" + s + "[@v]" }),
				rapid.Map(rapid.SampledFrom(classes), func(s string) string { return "//*[@class='" + s + "']" }),
				rapid.Map(rapid.IntRange(0, 11), func(n int) string { return fmt.Sprintf("//*[@id='i%d']", n) }),
				rapid.SampledFrom([]string{"//resources", "/cib", "/cib/configuration", "//status", "//acls"}),
			).Draw(t, "xpath"))
	}
	return root
}

// setFakeDigest stores a fake digest of each resource's parameters in the operation history.
func setFakeDigest(root *etree.Element) {
	sum := ""
	for nv := range document.All(document.Section(root, "resources"), "nvpair") {
		sum += document.Get(nv, "v")
	}
	document.Set(document.ByID(root, "lrm_rsc_op", "h"), "op-digest", sum)
}

// anyRequest returns a random request by user u, which may refer to elements that u cannot read.
func anyRequest(t *rapid.T, root *etree.Element) cib.Request {
	req := cib.Request{
		User: "u", Force: true,
		Op: rapid.SampledFrom([]cib.Op{
			cib.OpQuery, cib.OpCreate, cib.OpModify, cib.OpReplace, cib.OpDelete, cib.OpDeleteAll, cib.OpErase, cib.OpBump,
			cib.OpUpgrade, cib.OpApplyPatch, cib.OpSync,
		}).Draw(t, "op"),
		Section:   pick(t, []string{"", "resources", "constraints", "status", "acls"}, "section"),
		CanCreate: rapid.Bool().Draw(t, "may create"), NodePath: rapid.Bool().Draw(t, "paths"), NoChildren: rapid.Bool().Draw(t, "alone"),
	}
	if rapid.IntRange(0, 3).Draw(t, "by xpath") == 3 {
		req.XPath = pick(t, []string{
			"//*[@v='0']", "//a[@v='1']", "//*[@class='x']", "//*[@id='" + anyID(t) + "']",
			"//b[../@v='1']", "//*[count(.//*[@v='1'])>1]", "/cib", "//@v", "//*[@v][last()]",
			"//lrm_rsc_op[contains(@op-digest, '1')]", "//*[@id='h' and @op-digest='0']",
		}, "xpath")
	}
	if rapid.Bool().Draw(t, "edited") {
		req.Data = document.Compact(anyEdit(t, root, req.Op == cib.OpApplyPatch))
		return req
	}
	e := anyOperand(t, root)
	if rapid.Bool().Draw(t, "id alone") {
		e = document.New(e.Tag, "id", document.ID(e))
	}
	if rapid.Bool().Draw(t, "with another") {
		e.AddChild(anyOperand(t, root))
	}
	if req.Op == cib.OpApplyPatch {
		diff := document.New("diff", "format", "2")
		document.Add(diff, "change", "operation", "create", "path", "/cib/configuration/resources", "position", "0").AddChild(e)
		e = diff
	}
	req.Data = document.Compact(e)
	return req
}

// anyEdit returns a randomly edited copy of the document, or the patchset for those edits.
func anyEdit(t *rapid.T, root *etree.Element, asPatch bool) *etree.Element {
	next := document.Clone(root)
	all := elementsWithValue(next)
	for range rapid.IntRange(0, min(2, len(all))).Draw(t, "edits") {
		e := rapid.SampledFrom(all).Draw(t, "edited element")
		switch rapid.IntRange(0, 3).Draw(t, "edit") {
		case 0:
			document.Set(e, "v", pick(t, secrets, "new value"))
		case 1:
			document.Set(e, "class", pick(t, classes, "new class"))
		case 2:
			if p := e.Parent(); p != nil {
				p.RemoveChildAt(e.Index())
			}
		case 3:
			if p := e.Parent(); p != nil {
				p.RemoveChildAt(e.Index())
				p.AddChild(e)
			}
		}
	}
	if !asPatch {
		return next
	}
	if diff := patch.Make(root, next); diff != nil {
		return diff
	}
	return document.New("diff", "format", "2")
}

// formatAnswer formats everything that a client learns from a request.
func formatAnswer(res cib.Result, err error) string {
	if ce, ok := errors.AsType[*cib.Error](err); ok {
		return fmt.Sprintf("%d %s\n%s", ce.Code, ce.Msg, ce.Output)
	}
	return fmt.Sprintf("%+v\n%s\n%v", res.Version, res.Output, err)
}

func seen(root *etree.Element) string {
	v, err := View(root, acl.User{Name: "u"})
	if err != nil {
		return "nothing"
	}
	return string(document.Format(v))
}

// execute runs a request and returns the resulting document and the client's answer.
func execute(root *etree.Element, req cib.Request) (*etree.Element, string) {
	if req.Op == cib.OpQuery {
		return root, formatAnswer(Query(root, req))
	}
	out, err := Apply(root, req, meta())
	if err != nil {
		return root, formatAnswer(cib.Result{}, err)
	}
	return out.Root, formatAnswer(out.Result, nil)
}

// rights returns a map from the id of each element to the access right that the user "u" has for that element.
func rights(root *etree.Element) map[string]acl.Right {
	access := acl.List(root, acl.User{Name: "u"}).On(root)
	m := map[string]acl.Right{}
	for e := range document.All(root, "") {
		m[document.ID(e)] = access.To(e)
	}
	return m
}

func TestRequestsNeverRevealHiddenContent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		one := anyDocument(t)
		other := document.Clone(one)
		right := rights(one)
		for e := range document.All(other, "") {
			if v := document.Get(e, "v"); v != "" && right[document.ID(e)] == acl.None {
				document.Set(e, "v", secrets[1-strings.Index("01", v)])
			}
		}
		setFakeDigest(other)
		for range rapid.IntRange(1, 4).Draw(t, "requests") {
			req := anyRequest(t, rapid.SampledFrom([]*etree.Element{one, other}).Draw(t, "guess"))
			var a, b string
			one, a = execute(one, req)
			other, b = execute(other, req)
			if diff := cmp.Diff(a, b); diff != "" {
				t.Fatalf("%s: the answer reveals hidden values: %s", req.Op, diff)
			}
			if diff := cmp.Diff(seen(one), seen(other)); diff != "" {
				t.Fatalf("%s: the document shows what was hidden: %s", req.Op, diff)
			}
		}
	})
}

// hasDuplicateID reports whether any id occurs twice. Schemas forbid that, and this test
// identifies elements by id.
func hasDuplicateID(root *etree.Element) bool {
	ids := map[string]bool{}
	for e := range document.All(root, "") {
		id, has := document.Lookup(e, "id")
		if !has || e.Tag == "role" { // the id of a role element is a reference
			continue
		}
		if ids[id] {
			return true
		}
		ids[id] = true
	}
	return false
}

// protectedIDs lists the ids of the elements that the user may not write, in document
// order.
func protectedIDs(root *etree.Element, rights map[string]acl.Right) []string {
	var ids []string
	for e := range document.All(root, "") {
		if r, known := rights[document.ID(e)]; known && document.ID(e) != "" && r != acl.Write && !hasWritableAncestor(e, rights) {
			ids = append(ids, document.ID(e))
		}
	}
	return ids
}

// hasWritableAncestor reports whether an element has an ancestor that the user may write.
// The user can move such an element by moving that ancestor.
func hasWritableAncestor(e *etree.Element, rights map[string]acl.Right) bool {
	for e = e.Parent(); e != nil; e = e.Parent() {
		if rights[document.ID(e)] == acl.Write && document.ID(e) != "" {
			return true
		}
	}
	return false
}

func TestRequestsNeverChangeProtectedContent(t *testing.T) {
	done := 0
	rapid.Check(t, func(t *rapid.T) {
		before := anyDocument(t)
		for range 30 {
			req := anyRequest(t, before)
			if after, _ := execute(before, req); after != before && !hasDuplicateID(after) {
				done++
				checkNoForbiddenChange(t, before, after, req)
			}
		}
	})
	if done < 10 {
		t.Fatalf("only %d requests changed anything", done)
	}
}

// checkNoForbiddenChange fails the test if the request made a forbidden change.
func checkNoForbiddenChange(t *rapid.T, before, after *etree.Element, req cib.Request) {
	was, is := rights(before), acl.List(before, acl.User{Name: "u"}).On(after)
	old, now := document.NewIndex(before), document.NewIndex(after)
	for id, e := range old {
		n := now[id]
		same := n != nil && n.Tag == e.Tag && document.SameAttrs(n, e) && document.ID(n.Parent()) == document.ID(e.Parent())
		if !same && was[id] != acl.Write {
			t.Fatalf("%s %s changed %s", req.Op, req.Data, document.Path(e))
		}
	}
	if a, b := protectedIDs(before, was), protectedIDs(after, was); !slices.Equal(a, b) {
		t.Fatalf("%s %s reordered protected elements from %v to %v", req.Op, req.Data, a, b)
	}
	for id, n := range now {
		if e := old[id]; (e == nil || !document.SameAttrs(n, e)) && is.To(n) != acl.Write && len(n.Attr) > 1 {
			t.Fatalf("%s %s made %s", req.Op, req.Data, document.Path(n))
		}
	}
}

// This test checks that a user's patchset has the intended effect, even if ACLs hide parts of the CIB from the user.
// The user reorders the children of one element, and adds a new child.
func TestPositionsInPatchsetIgnoreHiddenElements(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		root := anyDocument(t)
		view := func(root *etree.Element) *etree.Element {
			return acl.List(root, acl.User{Name: "u"}).On(root).View()
		}
		seen := view(root)
		if len(elementsWithValue(root)) == 0 || document.Section(seen, "resources") == nil {
			return
		}
		wanted := document.Clone(seen)
		list := document.Section(wanted, "resources")
		list.Child = rapid.Permutation(list.Child).Draw(t, "order")
		list.ReindexChildren()
		list.InsertChildAt(rapid.IntRange(0, len(list.Child)).Draw(t, "index"), anyThing(t, "new"))
		diff := patch.Make(seen, wanted)
		patch.WithoutVersions(diff)
		out, err := Apply(root, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), User: "u"}, Meta{})
		if err != nil {
			return // The ACLs deny the change.
		}
		ids := func(root *etree.Element) (ids []string) {
			for e := range document.Children(document.Section(root, "resources"), "") {
				if id := document.ID(e); document.ChildWith(list, e.Tag, "id", id) != nil {
					ids = append(ids, id)
				}
			}
			return ids
		}
		if got, want := ids(out.Root), ids(wanted); !slices.Equal(got, want) {
			t.Fatalf("got the order %v, want %v", got, want)
		}
	})
}
