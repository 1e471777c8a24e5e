// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/lazy"
)

// A Finding describes input that probably does not mean what its author intended, such as a typographic quotation mark
// in text that was pasted from a web page. A Finding never quotes a value, because the value might be a password.
type Finding struct {
	Place string // for example, "line 3, column 12"
	Text  string
	Fatal bool // the command must not be run
}

// Error implements error.
func (f Finding) Error() string { return f.Place + ": " + f.Text }

// A fault is a finding whose place is a byte offset in the text of a command.
type fault struct {
	at    int
	text  string
	fatal bool
}

// maxFaults limits the number of findings for one command.
const maxFaults = 5

var (
	// prompt matches the prompt of this shell or of a login shell at the start of a command.
	prompt = lazy.Regexp(`^(crm\([^)]*\)[\w ]*\*?#|\[[^\]\s]+@[^\]]*\][#$]|[\w.@-]+:\S* [#$]\s|[\w.@:~/-]+[#$](\s|$)|[$>%](\s|$))`)
	// commentedCommand matches a command after root's prompt, which the shell takes for a comment.
	commentedCommand = lazy.Regexp(`^#\s+crm\s+(configure|resource|node|cluster)\b`)
	// nextClause matches text after an escaped space that looks like the next line of a command.
	nextClause = lazy.Regexp(`^(\s|(op|params|meta|rule|utilization|attributes)\s|[\w-]+=)`)
	xmlComment = lazy.Regexp(`(?s)<!--.*?-->`)
)

// An inspector finds the faults of one command, a word at a time.
type inspector struct {
	faults   []fault
	previous string
	isXML    bool // the word xml has occurred, so entities are expected
	hasRule  bool // a word has occurred after which node attributes such as #uname are expected
	freeForm bool // a word has occurred after which any text is expected
}

// add records a fault. It keeps only the first fault of each kind, and always has room for a fatal one.
func (in *inspector) add(at int, text string, fatal bool) {
	isRepeated := slices.ContainsFunc(in.faults, func(f fault) bool { return kindOf(f.text) == kindOf(text) && (f.fatal || !fatal) })
	hasRoom := len(in.faults) < maxFaults || fatal && len(in.faults) == maxFaults
	if text != "" && !isRepeated && hasRoom {
		in.faults = append(in.faults, fault{at, text, fatal})
	}
}

// kindOf returns the text of a fault without its first words, if those name a visible character.
func kindOf(text string) string { return text[strings.IndexByte(text, ')')+1:] }

// inspect returns the faults of a command whose lines have been joined.
func inspect(text string) []fault {
	var in inspector
	if found := prompt().FindString(text); found != "" {
		return []fault{{0, fmt.Sprintf("the line starts with the prompt %q; remove it", strings.TrimSpace(found)), true}}
	}
	if isRawXML(text) {
		return inspectXML(text)
	}
	for at := 0; at < len(text); {
		n := wordLength(text[at:])
		if n > 0 && !in.word(text[at:at+n], at) {
			break
		}
		at += max(n, 1)
	}
	return in.faults
}

// isRawXML reports whether a command is the keyword xml followed by XML that is not quoted.
func isRawXML(text string) bool {
	rest, ok := strings.CutPrefix(text, "xml")
	return ok && strings.HasPrefix(strings.TrimSpace(rest), "<")
}

// inspectXML checks the characters of an xml command. The findings are not fatal, because the XML parser rejects
// any such character outside a value.
func inspectXML(text string) []fault {
	var in inspector
	text = xmlComment().ReplaceAllStringFunc(text, func(comment string) string { return strings.Repeat(" ", len(comment)) })
	start, quote := 0, rune(0)
	for i, r := range text {
		switch {
		case r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case quote == 0 && r == ' ':
			start = i + 1
		default:
			problem, _ := checkCharacter(text[start:], i-start, quote != 0)
			in.add(i, problem, false)
		}
	}
	return in.faults
}

// A quoting tracks the quotation marks and backslashes in a command, in the same way as [Split].
type quoting struct {
	mark    byte // the quotation mark that is open, or 0
	escaped bool // the previous character was a backslash that protects the next one
}

func (q *quoting) advance(c byte) {
	switch {
	case q.escaped:
		q.escaped = false
	case c == '\\' && q.mark != '\'':
		q.escaped = true
	case c == q.mark:
		q.mark = 0
	case q.mark == 0 && (c == '"' || c == '\''):
		q.mark = c
	}
}

// wordLength returns the number of bytes in the word at the start of text.
func wordLength(text string) int {
	var q quoting
	for i := range len(text) {
		if q == (quoting{}) && (text[i] == ' ' || text[i] == '\t') {
			return i
		}
		q.advance(text[i])
	}
	return len(text)
}

// word checks one word, with its quotation marks, at the given offset. It returns false if the rest of the command
// is not worth checking.
func (in *inspector) word(w string, at int) bool {
	if problem, fatal := in.checkPunctuation(w); problem != "" {
		in.add(at, problem, fatal)
		if fatal {
			return false
		}
	}
	var q quoting
	for i, r := range w {
		switch {
		case r == ' ' && q.escaped && q.mark == 0 && (i == 1 || nextClause().MatchString(w[i+1:]+" ")):
			in.add(at+i-1, `a backslash continues a command only at the end of a line; remove it, or break the line after it`, i == 1)
		case r == '&' && !in.isXML:
			if found := entity().FindString(w[i:]); found != "" {
				in.add(at+i, found+" is an HTML entity, which is not decoded; type the character itself", false)
			}
		case r < ' ' || r > '~':
			problem, fatal := checkCharacter(w, i, q.mark != 0 || q.escaped)
			in.add(at+i, problem, fatal)
		}
		q.advance(w[i])
	}
	in.previous = w
	in.isXML = in.isXML || w == "xml"
	in.hasRule = in.hasRule || strings.EqualFold(w, "rule") || w == "{"
	in.freeForm = in.freeForm || slices.Contains([]string{"set", "run", "to"}, w)
	return true
}

// checkPunctuation looks for a word that would start a comment or a pipe in a login shell.
func (in *inspector) checkPunctuation(w string) (problem string, fatal bool) {
	const comment = "# starts a comment only at the beginning of a line; move the comment to a line of its own, or quote the word"
	name, _, followsValue := strings.Cut(in.previous, "=")
	followsValue = followsValue && !strings.HasPrefix(name, "$") && name != "role"
	switch {
	case in.freeForm && !followsValue && w != "#":
	case strings.Trim(w, "#") == "", w[0] == '#' && followsValue && !strings.Contains(w, "="):
		return comment, !in.freeForm || followsValue
	case w[0] == '#' && !in.hasRule && !strings.Contains(w, "=") && !slices.Contains([]string{"show", "delete"}, in.previous):
		return comment, false
	case w[0] == '|' || w == ">" || w == ">>":
		return "the crm shell has no pipes or redirections; use them in your login shell, as in: crm configure show | grep TEXT", true
	}
	return "", false
}

// inspectComment returns the faults of a comment line. Both kinds of fault hide a command.
func inspectComment(text string) []fault {
	if i := strings.IndexAny(text, lineBreaks); i >= 0 {
		r, _ := utf8.DecodeRuneInString(text[i:])
		return []fault{{i, fmt.Sprintf("U+%04X does not end the line, so the text after it is part of the comment", r), false}}
	}
	if commentedCommand().MatchString(text) {
		return []fault{{0, "this line is a comment and is not run; if # is a prompt, remove it", false}}
	}
	return nil
}

// InspectArguments returns the findings for a command that was given as a program's arguments.
func InspectArguments(args []string) []Finding {
	var in inspector
	var out []Finding
	for i, arg := range args {
		shift := 0
		if name, value, ok := strings.Cut(arg, "="); strings.ContainsAny(arg, " \t\n") {
			// The caller's shell has removed the quotation marks. A line feed in an argument is deliberate.
			plain := strings.NewReplacer(`"`, "_", `\`, "_", "\n", " ").Replace
			arg, shift = `"`+plain(arg)+`"`, 1
			if ok && Plain(name) {
				arg = name + `="` + plain(value) + `"`
			}
		}
		known := len(in.faults)
		if arg != "" {
			in.word(arg, 0)
		}
		for _, f := range in.faults[known:] {
			place := fmt.Sprintf("argument %d, character %d", i+1, utf8.RuneCountInString(arg[:f.at])+1-shift)
			out = append(out, Finding{place, f.text, f.fatal})
		}
	}
	return out
}
