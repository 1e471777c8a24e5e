// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/schema"
)

func (w *writer) create() error {
	in, err := w.operand()
	if err != nil {
		return err
	}
	if w.targetsWholeCIB() || in.Tag == "cib" {
		return w.modify() // no section was given, so treat the request as a modify
	}
	parent := w.draft.Edit(w.section())
	for _, item := range w.items(in) {
		if findChild(parent, item) != nil {
			return &cib.Error{
				Code:   cib.CodeExists,
				Op:     w.req.Op,
				Msg:    msgExists,
				Output: failedBlock(w.req.Op, item, msgExists),
			}
		}
		add(parent, item)
	}
	return nil
}

// items returns the elements that a request operates on. If the request's data
// is a whole section, these are the section's children. Otherwise the data itself is the
// only item.
func (w *writer) items(in *etree.Element) []*etree.Element {
	if in.Tag == w.req.Section {
		return slices.Collect(document.Children(in, ""))
	}
	return []*etree.Element{in}
}

// failedBlock returns the <failed> element that cibadmin prints for a refused object.
func failedBlock(op cib.Op, item *etree.Element, reason string) []byte {
	failed := document.New("failed")
	up := document.Add(failed, "failed_update")
	if id, ok := document.Lookup(item, "id"); ok {
		document.Set(up, "id", id)
	}
	document.Set(up, "object_type", item.Tag)
	document.Set(up, "operation", string(op))
	document.Set(up, "reason", reason)
	up.AddChild(document.Clone(item))
	return document.Format(failed)
}

func add(parent, item *etree.Element) {
	c := document.Clone(item)
	for e := range document.All(c, "") {
		for i := range e.Attr {
			e.Attr[i].Value = applyIncrement(e.Attr[i].Key, e.Attr[i].Value, "")
		}
	}
	document.Append(parent, c)
}

// The find function searches the children of parent for an element with the same tag as item. If item has an id, the id
// must match too. The function returns the first match, or nil.
func find(parent, item *etree.Element) *etree.Element {
	id, has := document.Lookup(item, "id")
	if !has {
		return document.Child(parent, item.Tag)
	}
	return document.ChildWith(parent, item.Tag, "id", id)
}

func (w *writer) modify() error {
	in, err := w.operand()
	if err != nil {
		return err
	}
	parent := w.section()
	if target := w.search(parent, in, sameIdentity); target != nil {
		w.merge(target, in)
		return nil
	}
	if !w.req.CanCreate {
		return w.refuse(cib.CodeNoSuch, msgNoSuch)
	}
	add(w.draft.Edit(parent), in)
	return nil
}

// The search method finds the element that a request refers to, and returns the trail to that element. An element
// matches if it satisfies the predicate and has the same tag as the request's data. The first match is used. If the
// schema guarantees that the id is unique, the method saves time by looking among the section's direct children first.
func (w *writer) search(from document.Trail, in *etree.Element, fits func(e, in *etree.Element) bool) document.Trail {
	if len(from) > 2 && from[1].Tag == "configuration" && w.series != nil && w.series.validator.Unique(in) {
		if e := w.series.find(from.End(), in); e != nil && fits(e, in) {
			return from.Down(e)
		}
	}
	return from.Search(withSameTag(in, withSameReference(fits)))
}

// withSameTag wraps a predicate, so that it matches only elements with the same tag as the
// request's data.
func withSameTag(in *etree.Element, fits func(e, in *etree.Element) bool) func(*etree.Element) bool {
	return func(e *etree.Element) bool { return e.Tag == in.Tag && fits(e, in) }
}

// sameIdentity reports whether two elements have the same namespace, and either the same
// id or no id.
func sameIdentity(e, in *etree.Element) bool {
	a, hasA := document.Lookup(e, "id")
	b, hasB := document.Lookup(in, "id")
	return e.Space == in.Space && hasA == hasB && a == b
}

// matchesID reports whether e matches the request's data in namespace and id. The id is ignored if
// the request's data has none.
func matchesID(e, in *etree.Element) bool {
	id, has := document.Lookup(in, "id")
	return e.Space == in.Space && (!has || document.ID(e) == id)
}

// matchesAttrs reports whether e has the namespace and all the attribute values of the request's
// data.
func matchesAttrs(e, in *etree.Element) bool {
	if e.Space != in.Space {
		return false
	}
	for i := range in.Attr {
		if v, ok := document.Lookup(e, in.Attr[i].FullKey()); !ok || v != in.Attr[i].Value {
			return false
		}
	}
	return true
}

// merge merges the request's data into the last element of the trail. It updates existing
// attributes and children and adds missing ones, but removes nothing.
func (w *writer) merge(to document.Trail, in *etree.Element) {
	now := func() *etree.Element { return w.draft.Now(to.End()) }
	for i := range in.Attr {
		a := &in.Attr[i]
		was, has := document.Lookup(now(), a.FullKey())
		if is := applyIncrement(a.Key, a.Value, was); !has || is != was {
			document.Set(w.draft.Edit(to), a.FullKey(), is)
		}
	}
	if len(in.Child) > maxLinearSearch {
		w.mergeMany(to, in, indexChildren(now(), in))
		return
	}
	for c := range document.Children(in, "") {
		if target := findChild(now(), c); target != nil {
			w.merge(to.Down(target), c)
		} else {
			add(w.draft.Edit(to), c)
		}
	}
}

// mergeMany merges the children of the operand, using an index of the existing children.
func (w *writer) mergeMany(to document.Trail, in *etree.Element, there *childIndex) {
	for c := range document.Children(in, "") {
		target := there.find(c)
		if isReference(c) && !isOnlyChildOfItsKind(in, c) {
			target = there.findReference(c)
		}
		if target != nil {
			w.merge(to.Down(w.draft.Now(target)), c)
			continue
		}
		parent := w.draft.Edit(to)
		add(parent, c)
		there.add(parent.Child[len(parent.Child)-1].(*etree.Element)) //nolint:forcetypeassert // add has just appended an element
	}
}

// applyIncrement returns the new value of an attribute. For an attribute called x, the values
// "x++", "x+=n" and "x-=n" are computed from the old value. Any other value is returned unchanged.
func applyIncrement(name, value, old string) string {
	rest, ok := strings.CutPrefix(value, name)
	if !ok {
		return value
	}
	by := 1
	if rest != "++" {
		sign := 1
		digits, ok := strings.CutPrefix(rest, "+=")
		if !ok {
			if digits, ok = strings.CutPrefix(rest, "-="); !ok {
				return value
			}
			sign = -1
		}
		n, err := Number(digits)
		if err != nil {
			return value
		}
		by = sign * n
	}
	base, err := Number(old)
	if err != nil {
		base = 0
	}
	return ScoreText(Sum(base, by))
}

// Infinity is the score INFINITY.
const Infinity = 1_000_000

// Number parses an integer or a score.
func Number(s string) (int, error) {
	switch s {
	case "INFINITY", "+INFINITY":
		return Infinity, nil
	case "-INFINITY":
		return -Infinity, nil
	}
	return strconv.Atoi(s)
}

// Sum adds two scores. -INFINITY takes precedence over INFINITY, and both over finite values.
func Sum(a, b int) int {
	switch {
	case a <= -Infinity || b <= -Infinity:
		return -Infinity
	case a >= Infinity || b >= Infinity:
		return Infinity
	}
	return max(-Infinity, min(Infinity, a+b))
}

// ScoreText formats a score.
func ScoreText(n int) string {
	switch {
	case n >= Infinity:
		return "INFINITY"
	case n <= -Infinity:
		return "-INFINITY"
	}
	return strconv.Itoa(n)
}

func (w *writer) replace() error {
	in, err := w.operand()
	if err != nil {
		return err
	}
	if in.Tag == "cib" {
		return w.replaceAll(in)
	}
	from := document.Trail{w.root}
	if !w.targetsWholeCIB() && in.Tag != w.req.Section {
		from = w.section()
	}
	target := w.search(from, in, matchesID)
	if target == nil || target.End() == from.End() {
		return w.refuse(cib.CodeNoSuch, msgNoSuch)
	}
	w.replaceElement(target, in)
	return nil
}

// replaceElement replaces the element at the end of the trail with a copy of the operand. The
// replaced element must not be the root.
func (w *writer) replaceElement(target document.Trail, in *etree.Element) {
	parent := w.draft.Edit(target[:len(target)-1])
	replaceChild(parent, w.draft.Now(target.End()), document.Clone(in))
}

// replaceChild replaces one child of parent with another element.
func replaceChild(parent, old, child *etree.Element) {
	if at := slices.Index(parent.Child, etree.Token(old)); at >= 0 {
		parent.Child[at] = child
	}
}

func (w *writer) replaceAll(in *etree.Element) error {
	if !w.req.Force && isOlder(in, w.old) {
		return w.refuse(cib.CodeOld, msgOld)
	}
	next := document.Clone(in)
	if set, ok := document.Lookup(w.old, "crm_feature_set"); ok && document.Get(next, "crm_feature_set") == "" {
		document.Set(next, "crm_feature_set", set)
	}
	if w.meta.KeepStatus {
		w.keepStatus(next)
		w.keepAttrs(next, clusterAttrs...)
	}
	w.startDraft(next)
	if w.req.Force && isOlder(in, w.old) {
		// The caller forced a replacement with a document that has an older version. Keep the
		// current version number instead of the older one. If the number decreased, the next
		// merge of partitions would prefer an outdated copy of the document from another node.
		a, e, n := document.Versions(w.old)
		document.SetVersions(w.root, a, e, n)
	}
	return nil
}

func isOlder(a, b *etree.Element) bool {
	aa, ae, an := document.Versions(a)
	ba, be, bn := document.Versions(b)
	switch {
	case aa != ba:
		return aa < ba
	case ae != be:
		return ae < be
	}
	return an < bn
}

// keepStatus copies the status section of the previous document into the new document.
func (w *writer) keepStatus(next *etree.Element) {
	old := document.Child(w.old, "status")
	if old == nil {
		return
	}
	if st := document.Child(next, "status"); st != nil {
		replaceChild(next, st, old)
		return
	}
	document.Append(next, old)
}

// clusterAttrs are the attributes of the root element that describe the running cluster.
var clusterAttrs = []string{"have-quorum", "dc-uuid", "no-quorum-panic"}

// keepAttrs sets the named attributes of the new root element to the values that they had before the write.
func (w *writer) keepAttrs(next *etree.Element, names ...string) {
	for _, name := range names {
		if v, ok := document.Lookup(w.old, name); ok {
			document.Set(next, name, v)
		} else {
			document.Unset(next, name)
		}
	}
}

func (w *writer) delete() error {
	in, err := w.operand()
	if err != nil {
		return err
	}
	if document.Section(w.root, w.req.Section) == nil {
		return nil
	}
	w.deleteBelow(w.section(), w.items(in))
	return nil
}

// deleteAttrs deletes nvpairs from the transient attributes of the nodes that the request names.
func (w *writer) deleteAttrs() error {
	for want := range document.Children(w.data, "node_state") {
		status := document.Child(w.root, "status")
		state := document.ChildWith(status, "node_state", "id", document.ID(want))
		if sets := document.Child(state, "transient_attributes"); sets != nil {
			w.deleteBelow(document.Trail{w.root, status, state, sets}, want.ChildElements())
		}
	}
	return nil
}

// deleteBelow deletes one matching element for each item. It searches the descendants of the element at the end of
// the given trail, and deletes the first match.
func (w *writer) deleteBelow(parent document.Trail, items []*etree.Element) {
	for _, item := range items {
		fits := withSameTag(item, matchesAttrs)
		if found := parent.Search(func(e *etree.Element) bool { return e != parent.End() && fits(e) }); found != nil {
			w.remove(found)
			parent[len(parent)-1] = w.draft.Now(parent.End())
		}
	}
}

// remove deletes the element at the end of a trail. The element must not be the root.
func (w *writer) remove(found document.Trail) {
	parent := w.draft.Edit(found[:len(found)-1])
	document.Remove(parent, w.draft.Now(found.End()))
}

func (w *writer) erase() error {
	a, e, n := document.Versions(w.root)
	empty := document.Empty(document.Get(w.root, "validate-with"))
	next := &etree.Element{Tag: "cib", Attr: slices.Clone(w.root.Attr)}
	for _, tag := range []string{"configuration", "status"} {
		document.Append(next, document.Child(empty, tag))
	}
	document.SetVersions(next, a+1, e, n)
	if w.meta.KeepStatus {
		w.keepStatus(next)
	}
	w.startDraft(next)
	return nil
}

func (w *writer) upgrade() error {
	with := document.Get(w.root, "validate-with")
	to := schema.Target(with)
	if with == to {
		return nil
	}
	if with == "none" {
		document.Set(w.root, "validate-with", to)
	} else {
		up, err := schema.Upgrade(document.Clone(w.root), to)
		if err != nil {
			return w.refuse(cib.CodeConfig, msgUpgrade+": "+err.Error()+formatFaults(up.Faults))
		}
		w.startDraft(up.CIB)
	}
	a, _, _ := document.Versions(w.root)
	document.SetVersions(w.root, a+1, 1, 0)
	w.versioned = true
	return nil
}

func (w *writer) patch() error {
	if w.data == nil {
		return w.refuse(cib.CodeSoftware, msgInvalid+": the request has no patchset")
	}
	if patch.CheckEpochs(w.root, w.data) != nil {
		return w.refuse(cib.CodeOld, msgOld)
	}
	next := document.Clone(w.root)
	var unseen map[etree.Token]bool
	if w.guard != nil {
		unseen = w.guard.Unseen(next)
	}
	next, err := patch.ApplyAround(next, w.data, unseen)
	switch {
	case err == nil:
	case errors.Is(err, patch.ErrOld):
		return w.refuse(cib.CodeOld, msgOld)
	case errors.Is(err, patch.ErrFormat):
		return w.refuse(cib.CodeDataErr, "Bad XML patch format: "+err.Error())
	default:
		return w.refuse(cib.CodeError, msgDiff+": "+err.Error())
	}
	_, _, _, hasTarget := patch.Target(w.data)
	if !hasTarget && w.meta.KeepStatus {
		// A patchset cannot change just one attribute of the root element: applying the patchset overwrites all of
		// them, possibly with outdated values. Restore the attributes that the cluster itself maintains.
		w.keepAttrs(next, clusterAttrs...)
		w.keepAttrs(next, "num_updates")
	}
	if hasTarget {
		w.versioned = document.Get(next, "epoch") != document.Get(w.old, "epoch") ||
			document.Get(next, "admin_epoch") != document.Get(w.old, "admin_epoch") ||
			document.Get(next, "num_updates") != document.Get(w.old, "num_updates")
	}
	w.startDraft(next)
	return nil
}
