// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
)

// applyToXPath applies a write to the first match of an XPath expression, or to all matches
// for OpDeleteAll.
func (w *writer) applyToXPath() error {
	found, err := w.findMatches()
	if err != nil {
		return err
	}
	deletes := w.req.Op == cib.OpDelete || w.req.Op == cib.OpDeleteAll
	if len(found) == 0 {
		if deletes {
			return nil // there is nothing to delete
		}
		return w.refuse(cib.CodeNoSuch, msgNoSuch)
	}
	if w.req.Op == cib.OpDelete {
		found = found[:1]
	}
	if deletes {
		return w.deleteAll(found)
	}
	if w.data == nil {
		return w.refuse(cib.CodeSoftware, msgInvalid+": the request has no data")
	}
	target := found[0]
	switch w.req.Op {
	case cib.OpCreate:
		add(w.draft.Edit(target), w.data)
	case cib.OpModify:
		into := target // the selected element's id-ref need not match, because the request may change it
		if !withSameTag(w.data, sameIdentity)(target.End()) {
			into = target.Search(withSameTag(w.data, withSameReference(sameIdentity)))
		}
		if into == nil {
			return w.refuse(cib.CodeNoSuch, msgNoSuch)
		}
		w.merge(into, w.data)
	case cib.OpReplace:
		if target.End() == w.root {
			return w.replaceAll(w.data)
		}
		w.replaceElement(target, w.data)
	default:
		return w.refuse(cib.CodeUsage, "This operation does not accept an XPath")
	}
	return nil
}

func (w *writer) findMatches() ([]document.Trail, error) {
	found, err := xpath.Trails(w.root, w.req.XPath)
	if err != nil {
		return nil, badXPath(w.req.Op, err)
	}
	return found, nil
}

func badXPath(op cib.Op, err error) error {
	return &cib.Error{Code: cib.CodeUsage, Op: op, Msg: "Invalid XPath: " + err.Error()}
}

// deleteAll removes the matches in reverse order, because one match may contain another.
func (w *writer) deleteAll(found []document.Trail) error {
	for _, t := range slices.Backward(found) {
		if len(t) == 1 {
			return w.refuse(cib.CodeSoftware, msgInvalid+": the XPath selects the whole CIB")
		}
		w.remove(t)
	}
	return nil
}

// Query runs a query against the part of the document that the user may read.
func Query(root *etree.Element, req cib.Request) (cib.Result, error) {
	res := cib.Result{Version: VersionOf(root)}
	root, err := View(root, acl.User{Name: req.User, Groups: req.Groups})
	if err != nil {
		return cib.Result{}, err
	}
	if req.XPath != "" {
		out, err := queryXPath(root, req)
		if err != nil {
			return cib.Result{}, err
		}
		res.Output = document.Format(out)
		return res, nil
	}
	section := req.Section
	if _, ok := document.SectionPath(section); !ok {
		section = "" // as in Pacemaker, an unknown name selects the whole document
	}
	e := document.Section(root, section)
	if e == nil {
		return cib.Result{}, &cib.Error{Code: cib.CodeNoSuch, Op: req.Op, Msg: msgNoSuch}
	}
	res.Output = document.Format(pruned(e, req.NoChildren))
	return res, nil
}

func pruned(e *etree.Element, prune bool) *etree.Element {
	if !prune {
		return e
	}
	return &etree.Element{Space: e.Space, Tag: e.Tag, Attr: e.Attr}
}

func queryXPath(root *etree.Element, req cib.Request) (*etree.Element, error) {
	found, err := xpath.Trails(root, req.XPath)
	if err != nil {
		return nil, badXPath(req.Op, err)
	}
	switch {
	case len(found) == 0:
		return nil, &cib.Error{Code: cib.CodeNoSuch, Op: req.Op, Msg: msgNoSuch}
	case len(found) == 1 && !req.NodePath:
		return pruned(found[0].End(), req.NoChildren), nil
	}
	all := document.New("xpath-query")
	room := document.DefaultLimits().Size - len("<xpath-query>\n</xpath-query>\n")
	for _, t := range found {
		answer := pruned(t.End(), req.NoChildren)
		if req.NodePath {
			answer = document.New("xpath-query-path", "id", t.Path())
		}
		// The answer can be much larger than the document, because a match inside another match
		// appears more than once.
		room -= document.Length(answer, 1)
		if room < 0 {
			return nil, badXPath(req.Op, fmt.Errorf("%w: the answer would have more than %d bytes",
				xpath.ErrBound, document.DefaultLimits().Size))
		}
		document.Append(all, answer)
	}
	return all, nil
}
