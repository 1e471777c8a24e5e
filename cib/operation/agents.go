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

// CheckAgents refuses a write that introduces an invalid agent type or provider name. Invalid names
// that are already in the document remain allowed.
//
// The check runs only on the node that receives the write from the client. It must not run later, when each replica
// applies the write, because the replicas could then diverge. Replicas of ad9bb27 do not repeat it.
func CheckAgents(root *etree.Element, req cib.Request) error {
	if req.Op == cib.OpDelete || !bytes.Contains(req.Data, []byte("<primitive")) && !bytes.Contains(req.Data, []byte("<template")) {
		return nil
	}
	data, err := document.Parse(req.Data)
	if err != nil {
		return nil //nolint:nilerr // the write itself reports the syntax error
	}
	brought := invalidAgentNames(data)
	if len(brought) == 0 {
		return nil
	}
	// An invalid name is allowed if an existing resource already uses it. Consider only the resources that the
	// user may read, so that the result reveals nothing about hidden resources.
	seen, err := View(root, acl.User{Name: req.User, Groups: req.Groups})
	if err != nil {
		return err
	}
	had := invalidAgentNames(document.Section(seen, "resources"))
	slices.Sort(had)
	for _, name := range brought {
		if _, old := slices.BinarySearch(had, name); !old {
			return &cib.Error{
				Code: cib.CodeConfig,
				Op:   req.Op,
				Msg:  msgSchema + "\n  " + name + " is not a valid agent name; run 'crm ra list CLASS' to see the available agents",
			}
		}
	}
	return nil
}

// invalidAgentNames lists the types and providers in a tree that contain white space or would escape from
// the agent directories.
func invalidAgentNames(tree *etree.Element) []string {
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
