// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/sensitive"
)

// checkCharacters finds characters that come from web pages and word processors. They look like ASCII or like
// nothing, but the cluster compares names byte by byte. It also finds secrets that were copied from masked output.
func (c *checker) checkCharacters() {
	for e := range document.All(document.Child(c.CIB, "configuration"), "") {
		for _, a := range e.Attr {
			what, suspicious := a.Key, suspiciousInName
			switch name := document.Get(e, "name"); {
			case a.Key == "description", a.Key == "id" && e.Tag == "nvpair": // such an ID is derived from the name
				continue
			case a.Key != "value" || e.Tag == "expression":
			case sensitive.Named(name) && a.Value == sensitive.Mask:
				c.advise(e, "%s: the value of %s is the mask that is shown in place of a secret; enter the real value", owner(e), name)
				continue
			case sensitive.Named(name) || slices.Contains(proseNames, name):
				continue
			default:
				what, suspicious = strings.TrimSuffix("value of "+name, " of "), suspiciousInValue
			}
			if r, found := suspicious(a.Value); found {
				c.advise(e, "%s: the %s contains %s (%U); retype it", owner(e), what, describeRune(r), r)
			}
		}
	}
}

// proseNames lists the names of the attributes whose values are meant for people.
var proseNames = []string{"description", "comment", "note", "subject"}

// owner names the configuration object that contains an element.
func owner(e *etree.Element) string {
	e = cmp.Or(enclosingObject(e), e)
	return strings.TrimSpace(e.Tag + " " + document.ID(e))
}

func suspiciousInName(text string) (rune, bool) {
	return findRune(text, func(r rune) bool { return describeRune(r) != "" })
}

// suspiciousInValue is more tolerant than suspiciousInName, because a value may be text in any language. It accepts
// a quotation mark inside the value, and a dash between spaces.
func suspiciousInValue(text string) (rune, bool) {
	if r, _ := utf8.DecodeRuneInString(text); describeRune(r) != "" {
		return r, true
	}
	for word := range strings.SplitSeq(text, " ") {
		if r, found := suspiciousInName(word); found && !isQuote(r) && (!isDash(r) || word != string(r)) {
			return r, true
		}
	}
	return 0, false
}

func findRune(text string, match func(rune) bool) (rune, bool) {
	for _, r := range text {
		if match(r) {
			return r, true
		}
	}
	return 0, false
}

func isQuote(r rune) bool { return unicode.Is(unicode.Quotation_Mark, r) || r == '′' || r == '″' }

func isDash(r rune) bool { return unicode.Is(unicode.Dash, r) }

// describeRune names a typographic or invisible character. It returns "" for any other character.
func describeRune(r rune) string {
	switch {
	case r < utf8.RuneSelf:
		return ""
	case isQuote(r):
		return "a typographic quotation mark"
	case isDash(r):
		return "a typographic dash"
	case unicode.IsSpace(r):
		return "a special space"
	case unicode.In(r, unicode.Cf, unicode.Cc, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
		return "an invisible character"
	case r >= 'ﬀ' && r <= 'ﬆ':
		return "a ligature"
	case r >= '！' && r <= '～':
		return "a full-width character"
	case r == '…':
		return "an ellipsis"
	}
	return ""
}
