// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"fmt"
	"slices"
)

// A Place is a line of a file, or the whole file if Line is 0.
type Place struct {
	File string
	Line int
}

// String returns FILE or FILE:LINE.
func (p Place) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// A Level is the severity of a message.
type Level string

// These are the levels of messages.
const (
	Note    Level = "note"    // for information only
	Warning Level = "warning" // the converted cluster differs from what the source files specify
	Error   Level = "error"   // the files cannot be converted
)

// A Message is a note, warning or error about the files being converted.
type Message struct {
	At    Place
	Level Level
	Text  string
}

// String formats the message like a compiler diagnostic.
func (m Message) String() string { return fmt.Sprintf("%s: %s: %s", m.At, m.Level, m.Text) }

// Notef adds a note.
func (p *Plan) Notef(at Place, format string, args ...any) {
	p.Messages = append(p.Messages, Message{at, Note, fmt.Sprintf(format, args...)})
}

// Warnf adds a warning.
func (p *Plan) Warnf(at Place, format string, args ...any) {
	p.Messages = append(p.Messages, Message{at, Warning, fmt.Sprintf(format, args...)})
}

// Errorf adds an error.
func (p *Plan) Errorf(at Place, format string, args ...any) {
	p.Messages = append(p.Messages, Message{at, Error, fmt.Sprintf(format, args...)})
}

// Refused reports whether any message is an error.
func (p *Plan) Refused() bool {
	return slices.ContainsFunc(p.Messages, func(m Message) bool { return m.Level == Error })
}
