// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package words

import (
	"bufio"
	"io"
	"iter"
	"strings"
)

// A Command is what one or several lines of a text ask for.
type Command struct {
	Text string
	Line int // where it begins, from 1
	// Comments are the lines above it that begin with #, without a blank line between.
	Comments []string
}

// maxLine bounds a line of a text.
const maxLine = 16 << 20

// Commands returns the commands of a text, and the error that reading ended with.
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

// A Joiner puts lines together to commands. The zero value is ready.
type Joiner struct {
	cmd      Command
	comments []string
	line     int
	more     bool // the command goes on
	skipped  bool // a comment ended the line before: only an indented line goes on
}

// More reports whether the command that was begun goes on with the next line.
func (j *Joiner) More() bool { return j.more }

// Begun returns the lines so far of a command that goes on.
func (j *Joiner) Begun() string { return j.cmd.Text }

// Add takes the next line and returns the commands that it ends. Who comments out the
// last clause of a command leaves a backslash before it, so that a comment may end the
// command or stand inside of it.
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

// End returns the command that was begun, if there is one.
func (j *Joiner) End() []Command {
	cmd := j.cmd
	j.cmd, j.more, j.skipped = Command{}, false, false
	if cmd.Text == "" {
		return nil
	}
	return []Command{cmd}
}
