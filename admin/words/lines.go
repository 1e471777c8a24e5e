// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"bufio"
	"io"
	"iter"
	"strings"
)

// A Command is one logical line of input, with its continuation lines joined.
type Command struct {
	Text string
	Line int // the number of its first line, starting at 1
	// Comments holds the comment lines directly above the command.
	Comments []string
}

// maxLine is the maximum length of an input line.
const maxLine = 16 << 20

// Commands iterates over the commands in r. If reading fails, the last item carries the error.
func Commands(r io.Reader) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		in := bufio.NewScanner(r)
		in.Buffer(nil, maxLine)
		var j Joiner
		for in.Scan() {
			for _, cmd := range j.Add(in.Text()) {
				if !yield(cmd, nil) {
					return
				}
			}
		}
		for _, cmd := range j.End() {
			if !yield(cmd, nil) {
				return
			}
		}
		if err := in.Err(); err != nil {
			yield(Command{Line: j.line}, err)
		}
	}
}

// A Joiner assembles lines into commands. The zero value is ready to use.
type Joiner struct {
	cmd      Command
	comments []string
	line     int
	more     bool // the command continues on the next line
	skipped  bool // a comment line interrupted the command; only an indented line continues it
}

// More reports whether the current command continues on the next line.
func (j *Joiner) More() bool { return j.more }

// Begun returns the text of the current, incomplete command, as far as it has been read.
func (j *Joiner) Begun() string { return j.cmd.Text }

// Add adds the next line and returns the commands that the line completes.
//
// A comment line is ambiguous if it follows a line that ends with a backslash. If the user commented out a clause
// in the middle of a command, the command continues after the comment. If the user commented out the last clause,
// the command has ended. Add decides by looking at the line after the comment: the command continues only if that
// line is indented.
func (j *Joiner) Add(line string) []Command {
	j.line++
	text := strings.TrimSpace(line)
	switch {
	case !j.more:
		return j.begin(text)
	case text == "":
		return j.End()
	case text[0] == '#' && !Open(j.cmd.Text):
		j.skipped = true
		return nil
	case j.skipped && line[0] != ' ' && line[0] != '\t':
		return append(j.End(), j.begin(text)...)
	}
	return j.extend(text)
}

func (j *Joiner) begin(text string) []Command {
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
	return j.extend(text)
}

func (j *Joiner) extend(text string) []Command {
	text, j.more = strings.CutSuffix(text, `\`)
	j.skipped = false
	if j.cmd.Text != "" && !Open(j.cmd.Text) {
		j.cmd.Text += " "
	}
	j.cmd.Text += strings.TrimRight(text, " \t")
	if j.more {
		return nil
	}
	return j.End()
}

// End must be called at the end of the input. If the last command was incomplete, End returns it.
func (j *Joiner) End() []Command {
	cmd := j.cmd
	j.cmd, j.more, j.skipped = Command{}, false, false
	if cmd.Text == "" {
		return nil
	}
	return []Command{cmd}
}
