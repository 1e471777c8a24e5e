// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/internal/output"
)

// These types are documented in docs/operations/json/configuration.md.
type (
	configurationJSON struct {
		Objects []configuredObjectJSON `json:"objects"`
	}
	configuredObjectJSON struct {
		ID      string      `json:"id"`
		Kind    string      `json:"kind"`
		Parent  string      `json:"parent,omitempty"`
		Members []string    `json:"members"`
		Text    string      `json:"text"`
		Element elementJSON `json:"element"`
	}
	elementJSON struct {
		Tag        string            `json:"tag"`
		Attributes map[string]string `json:"attributes"`
		Children   []elementJSON     `json:"children"`
	}
)

// printSelectionJSON prints the selected objects as JSON, with their secrets masked.
func (sh *shell) printSelectionJSON(c selection) error {
	var out configurationJSON
	ctx := sh.session.conf.Context()
	for _, o := range c.objects {
		item := configuredObjectJSON{
			ID:      o.ID,
			Kind:    o.Kind.Name,
			Text:    grammar.Text(ctx, o, grammar.Style{Hide: c.hide, OneLine: true}),
			Element: elementToJSON(grammar.Shown(o.Element, c.hide)),
		}
		if parent := o.Element.Parent(); grammar.IsResource(parent) {
			item.Parent = document.ID(parent)
		}
		for child := range document.Children(o.Element, "") {
			if grammar.IsResource(child) {
				item.Members = append(item.Members, document.ID(child))
			}
		}
		out.Objects = append(out.Objects, item)
	}
	return output.WriteJSON(sh.io.Stdout, "configuration", out)
}

// elementToJSON converts an element without its member resources, which are objects of their own.
func elementToJSON(e *etree.Element) elementJSON {
	out := elementJSON{Tag: e.Tag, Attributes: map[string]string{}}
	for _, a := range e.Attr {
		out.Attributes[a.FullKey()] = a.Value
	}
	for child := range document.Children(e, "") {
		if !grammar.IsResource(child) {
			out.Children = append(out.Children, elementToJSON(child))
		}
	}
	return out
}
