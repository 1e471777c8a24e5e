// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
)

// CheckAgents refuses a write that brings in a name which no agent can have. The schemas allow
// any text there, and so do older releases: so this is asked where a write comes from, and
// names that the document has already stay possible.
func CheckAgents(root *etree.Element, req cib.Request) error {
	if req.Op == cib.OpDelete || !bytes.Contains(req.Data, []byte("<primitive")) && !bytes.Contains(req.Data, []byte("<template")) {
		return nil
	}
	data, err := document.Parse(req.Data)
	if err != nil {
		return nil //nolint:nilerr // the write says so
	}
	brought := impossible(data)
	if len(brought) == 0 {
		return nil
	}
	seen, err := View(root, acl.User{Name: req.User, Groups: req.Groups}) // a refusal must not tell what is hidden
	if err != nil {
		return err
	}
	had := impossible(document.Section(seen, "resources"))
	slices.Sort(had)
	for _, name := range brought {
		if _, old := slices.BinarySearch(had, name); !old {
			return &cib.Error{Code: cib.CodeConfig, Op: req.Op, Msg: msgSchema + "\n  " + name + " is no name of an agent; crm ra list CLASS shows those there are"}
		}
	}
	return nil
}

// impossible describes the types and providers in a tree that have blanks or lead out of the
// agents' folders.
func impossible(tree *etree.Element) []string {
	var list []string
	for e := range document.All(tree, "") {
		if e.Tag != "primitive" && e.Tag != "template" {
			continue
		}
		for _, key := range []string{"provider", "type"} {
			if name := document.Get(e, key); strings.ContainsFunc(name, unicode.IsSpace) || strings.Contains("/"+name+"/", "/../") {
				list = append(list, fmt.Sprintf("%s %q: %s %q", e.Tag, document.ID(e), key, name))
			}
		}
	}
	return list
}
