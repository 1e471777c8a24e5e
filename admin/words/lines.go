// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/savedtext"
)

// A Command is one logical line of input, with its continuation lines joined.
type Command struct {
	Text string
	Line int // the number of its first line, starting at 1
	// Comments holds the comment lines directly above the command.
	Comments []string
	// Findings lists the parts of the command that look like mistakes. The caller must show them to the user.
	Findings []Finding
}

// Err returns the fatal findings of a command as one error, or nil if the command may be run.
func (c Command) Err() error {
	var fatal []error
	for _, f := range c.Findings {
		if f.Fatal {
			fatal = append(fatal, f)
		}
	}
	return errors.Join(fatal...)
}

const (
	// maxLine is the maximum length of an input line.
	maxLine = 16 << 20
	// maxCommand is the maximum length of a command with all its continuation lines.
	maxCommand = 128 << 20
)

// Commands iterates over the commands in r. If reading fails, the last item carries the error. A comment line that
// draws a finding is returned as a command without text.
func Commands(r io.Reader) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		in := bufio.NewScanner(savedtext.NewReader(r))
		in.Buffer(nil, maxLine)
		var j Joiner
		for in.Scan() {
			if j.line == 0 {
				if err := savedtext.Check(in.Text()); err != nil {
					yield(Command{Line: 1}, err)
					return
				}
			}
			list := j.Add(in.Text())
			if text := strings.TrimSpace(in.Text()); strings.HasPrefix(text, "#") {
				if faults := inspectComment(text); faults != nil {
					at := pieceOf(in.Text(), j.line, 0)
					list = append(list, Command{Line: j.line, Findings: locate(faults, text, []piece{at})})
				}
			}
			for _, cmd := range list {
				if !yield(cmd, nil) {
					return
				}
			}
			if len(j.text) > maxCommand {
				yield(Command{Line: j.line}, fmt.Errorf("line %d: the command is longer than %d MiB", j.cmd.Line, maxCommand>>20))
				return
			}
		}
		err := in.Err()
		if errors.Is(err, bufio.ErrTooLong) {
			err = fmt.Errorf("line %d is longer than %d MiB; check that the input is a text in the crm language", j.line+1, maxLine>>20)
		}
		if err != nil { // do not return the current command, because its end is missing
			yield(Command{Line: j.line}, err)
			return
		}
		for _, cmd := range j.End() {
			yield(cmd, nil)
		}
	}
}

// A piece records where one input line begins in the joined text of a command.
type piece struct{ offset, line, column int }

// pieceOf returns the piece for a line whose indentation is removed.
func pieceOf(line string, number, offset int) piece {
	indent := len(line) - len(strings.TrimLeftFunc(line, isBlank))
	return piece{offset, number, utf8.RuneCountInString(line[:indent]) + 1}
}

// isBlank reports whether a character is ignored at the start of a line. A byte order mark occurs there if several
// files were concatenated.
func isBlank(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' }

// locate converts the faults of a joined text to findings.
func locate(faults []fault, text string, pieces []piece) []Finding {
	var out []Finding
	for _, f := range faults {
		next, _ := slices.BinarySearchFunc(pieces, f.at+1, func(p piece, at int) int { return p.offset - at })
		p := pieces[next-1]
		column := p.column + utf8.RuneCountInString(text[p.offset:min(f.at, len(text))])
		out = append(out, Finding{fmt.Sprintf("line %d, column %d", p.line, column), f.text, f.fatal})
	}
	return out
}

// A Joiner assembles lines into commands. The zero value is ready to use.
type Joiner struct {
	cmd      Command // the current command, without its text and findings
	text     []byte
	pieces   []piece
	quoting  quoting   // the state at the end of text
	joins    inspector // the faults at the places where lines were joined
	comments []string
	line     int
	more     bool // the command continues on the next line
	skipped  bool // a comment line interrupted the command; only an indented line continues it
	trimmed  bool // whitespace was removed from the end of text
}

// More reports whether the current command continues on the next line.
func (j *Joiner) More() bool { return j.more }

// Begun returns the text of the current, incomplete command, as far as it has been read.
func (j *Joiner) Begun() string { return string(j.text) }

// Add adds the next line and returns the commands that the line completes.
//
// A comment line is ambiguous if it follows a line that ends with a backslash. If the user commented out a clause
// in the middle of a command, the command continues after the comment. If the user commented out the last clause,
// the command has ended. Add decides by looking at the line after the comment: the command continues only if that
// line is indented.
func (j *Joiner) Add(line string) []Command {
	j.line++
	text := strings.TrimRightFunc(strings.TrimLeftFunc(line, isBlank), unicode.IsSpace)
	switch {
	case !j.more:
		return j.begin(line, text)
	case text == "":
		return j.End()
	case text[0] == '#' && j.quoting.mark == 0:
		j.skipped = true
		return nil
	case j.skipped && pieceOf(line, 0, 0).column == 1:
		return append(j.End(), j.begin(line, text)...)
	}
	return j.extend(line, text)
}

func (j *Joiner) begin(line, text string) []Command {
	switch {
	case text == "":
		j.comments = nil
		return nil
	case text[0] == '#':
		j.comments = append(j.comments, text)
		return nil
	}
	j.cmd = Command{Line: j.line, Comments: j.comments}
	j.comments = nil
	return j.extend(line, text)
}

// extend appends a line to the current command. The argument text is the line without the whitespace around it.
func (j *Joiner) extend(line, text string) []Command {
	text, j.more = strings.CutSuffix(text, `\`)
	j.skipped = false
	if len(j.text) > 0 && j.quoting.mark == 0 {
		j.append(" ")
	}
	at := pieceOf(line, j.line, len(j.text))
	j.pieces = append(j.pieces, at)
	switch {
	case at.offset == 0 || isRawXML(string(j.text[:min(len(j.text), len("xml <"))])):
	case j.quoting.mark != 0 && (j.trimmed || at.column > 1):
		j.joins.add(at.offset, "a quoted value continues on this line, and the spaces around the line break are dropped; "+
			"put the value on one line", false)
	case j.quoting.mark == 0 && strings.HasPrefix(text, ">"):
		j.joins.add(at.offset, `the line starts with the prompt ">"; remove it`, true)
	}
	kept := strings.TrimRight(text, " \t")
	j.trimmed = len(kept) < len(text)
	j.append(kept)
	if j.more {
		return nil
	}
	return j.End()
}

func (j *Joiner) append(text string) {
	j.text = append(j.text, text...)
	for i := range len(text) {
		j.quoting.advance(text[i])
	}
}

// End must be called at the end of the input. If the last command was incomplete, End returns it.
func (j *Joiner) End() []Command {
	done := *j
	*j = Joiner{line: j.line, comments: j.comments}
	if len(done.text) == 0 {
		return nil
	}
	cmd := done.cmd
	cmd.Text = string(done.text)
	faults := done.joins.faults
	for _, f := range inspect(cmd.Text) {
		if !slices.ContainsFunc(done.joins.faults, func(other fault) bool { return other.fatal && other.at <= f.at }) {
			faults = append(faults, f)
		}
	}
	cmd.Findings = locate(faults, cmd.Text, done.pieces)
	return []Command{cmd}
}
