// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/words"
)

// A Part is a syntactic category of word, used for highlighting.
type Part int

// These are the syntactic categories, in the order of crmsh's colorscheme option.
const (
	Keyword Part = iota
	Identifier
	AttrName
	AttrValue
	Reference
	Score
)

// highlight applies syntax highlighting to an object's formatted clauses. It classifies each word
// and calls paint to color it.
func highlight(o Object, clauses []string, paint func(Part, string) string) []string {
	mentioned := Mentions(o)
	out := make([]string, len(clauses))
	for i, clause := range clauses {
		var list []string
		for piece := range strings.SplitSeq(clause, " ") {
			if last := len(list) - 1; last >= 0 && words.Open(list[last]) {
				list[last] += " " + piece
			} else {
				list = append(list, piece)
			}
		}
		for j, w := range list {
			id, _, colon := strings.Cut(w, ":")
			_, isScore := parseScore(id)
			switch name, v, assigns := strings.Cut(w, "="); {
			case assigns:
				list[j] = paint(AttrName, name) + "=" + paint(AttrValue, v)
			case j == 0 && (i == 0 || w == "rule" || slices.Contains(o.Kind.ends, w)):
				list[j] = paint(Keyword, w)
			case id == o.ID:
				list[j] = paint(Identifier, w)
			case slices.Contains(mentioned, id):
				list[j] = paint(Reference, w)
			case colon && isScore:
				list[j] = paint(Score, w)
			}
		}
		out[i] = strings.Join(list, " ")
	}
	return out
}
