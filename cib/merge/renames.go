// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// dropRivalRenames finds the primitives that both sides have renamed to different IDs, and returns the change's resources
// without them. Keeping both names would run the service twice. The target document's name stays, because that
// document may have new constraints for it.
func (m *merger) dropRivalRenames(was, is, here siblings) siblings {
	for _, k := range was.keys {
		if is.at[k] != nil || here.at[k] != nil {
			continue
		}
		findNewName := func(side, other siblings) int {
			return slices.IndexFunc(side.keys, func(n childKey) bool {
				return was.at[n] == nil && other.at[n] == nil && isSameService(was.at[k], side.at[n])
			})
		}
		if i := findNewName(is, here); i >= 0 && findNewName(here, is) >= 0 {
			m.recordConflict(is.at[is.keys[i]], "", true)
			is.keys = slices.Delete(slices.Clone(is.keys), i, i+1)
		}
	}
	return is
}

// isSameService reports whether two resources are primitives with the same agent and parameters.
func isSameService(a, b *etree.Element) bool {
	describe := func(e *etree.Element) []string {
		var out []string
		for _, name := range []string{"class", "provider", "type", "template"} {
			if v, has := document.Lookup(e, name); has {
				out = append(out, name, v)
			}
		}
		if out == nil {
			return nil
		}
		for _, p := range e.FindElements("instance_attributes/nvpair") {
			out = append(out, document.Get(p, "name"), document.Get(p, "value"))
		}
		return out
	}
	service := describe(a)
	return service != nil && slices.Equal(service, describe(b))
}
