// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/lazy"
)

// Invisible reports whether a reader cannot see a character, or cannot tell it from a space. That holds for control
// and formatting characters, and for all whitespace other than the space and the tab.
func Invisible(r rune) bool {
	if r < utf8.RuneSelf {
		return r != '\t' && unicode.IsControl(r)
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Z, unicode.Other_Default_Ignorable_Code_Point)
}

const (
	typographicQuotes = "‘’‚‛“”„‟′″‹›«»´＂＇"
	typographicDashes = "‐‑‒–—―−﹘﹣－"
	lineBreaks        = "\r\v\f\u0085\u2028\u2029"
	joiners           = "\u200c\u200d"
)

// entity matches an HTML entity at the start of a string.
var entity = lazy.Regexp(`^&(quot|apos|amp|lt|gt|nbsp|shy|[lr][sd]quo|[nm]dash|#[0-9]+|#[xX][0-9a-fA-F]+);`)

// describeInvisible names an invisible character and says how to correct it.
func describeInvisible(r rune) string {
	switch {
	case strings.ContainsRune(lineBreaks, r):
		return fmt.Sprintf("U+%04X is a line break of another kind than the other lines have; replace it with a line feed", r)
	case unicode.IsSpace(r):
		return fmt.Sprintf("U+%04X looks like a space, but does not separate words; replace it with a plain space", r)
	}
	return fmt.Sprintf("U+%04X is an invisible character; delete it", r)
}

// checkCharacter looks at the character at offset i of a word. The argument quoted is true if the character is
// between quotation marks. The result is "" if the character is unremarkable.
func checkCharacter(word string, i int, quoted bool) (problem string, fatal bool) {
	r, size := utf8.DecodeRuneInString(word[i:])
	before, _ := utf8.DecodeLastRuneInString(word[:i])
	after, _ := utf8.DecodeRuneInString(word[i+size:])
	isProse := quoted && strings.HasPrefix(word, "description=")
	switch {
	case r == utf8.RuneError && size == 1:
		return fmt.Sprintf("the byte 0x%02X is not valid in UTF-8; save the text as UTF-8", word[i]), false
	case strings.ContainsRune(joiners, r) && i > 0 && before >= utf8.RuneSelf:
		// Joiners are part of the spelling of Persian and Indic words, and of emoji.
	case Invisible(r) && !(isProse && unicode.Is(unicode.Zs, r)):
		return describeInvisible(r), !quoted
	case isProse:
	case strings.ContainsRune(typographicQuotes, r):
		// Between straight quotation marks, only a second pair around the whole value is suspicious.
		opens := i == 0 || before == '='
		if !quoted || before == '"' || before == '\'' {
			return fmt.Sprintf(`%c (U+%04X) is a typographic quotation mark, which does not quote; type " or ' instead`, r, r),
				opens && !quoted
		}
	case strings.ContainsRune(typographicDashes, r) && !(before == ' ' && after == ' '):
		return fmt.Sprintf("%c (U+%04X) is a typographic dash, not a hyphen; type - instead", r, r), false
	case r >= 'ﬀ' && r <= 'ﬆ':
		return fmt.Sprintf("%c (U+%04X) is a ligature; type its letters separately", r, r), false
	case !quoted && (r == '…' || r >= '！' && r <= '～' && (i == 0 || before < utf8.RuneSelf)):
		return fmt.Sprintf("%c (U+%04X) only resembles plain ASCII text; type it again", r, r), false
	}
	return "", false
}
