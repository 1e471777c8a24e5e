// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/savedtext"
)

// Limits on the size and structure of corosync.conf.
const (
	maxFileSize = 4 << 20 // bytes
	maxLine     = 511     // bytes of one line
	maxDepth    = 16      // nested sections
	maxKeyPath  = 255     // characters of section path and key
)

// A SyntaxError is an error on one line of the file.
type SyntaxError struct {
	File string
	Line int
	Text string
}

// Error formats the error as corosync does.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("parser error: %s:%d: %s", e.File, e.Line, e.Text)
}

// A Section is one block in braces, or the whole file.
type Section struct {
	Name string
	Line int
	Keys []Key
	Subs []*Section
}

// A Key is one "name: value" line.
type Key struct {
	Name, Value string
	Line        int
}

// Parse parses the text of a corosync.conf. It checks only the syntax; [Build] interprets
// the keys. Unlike [Read], Parse rejects UTF-16, because its callers go on to edit the
// original text by line number.
func Parse(file string, text []byte) (*Section, error) {
	if savedtext.IsUTF16(text) {
		return nil, &SyntaxError{file, 1, "The file was saved as UTF-16: save it as UTF-8"}
	}
	return decodeAndParse(file, text)
}

func decodeAndParse(file string, data []byte) (*Section, error) {
	if len(data) > maxFileSize {
		return nil, &SyntaxError{file, 1, "File too long"}
	}
	text, err := savedtext.Decode(data)
	if err != nil {
		return nil, &SyntaxError{file, 1, err.Error()}
	}
	p := parser{file: file, stack: []*Section{{}}}
	for line := range strings.Lines(text) {
		p.line++
		if err := p.parseLine([]byte(strings.TrimSuffix(line, "\n"))); err != nil {
			return nil, err
		}
	}
	if len(p.stack) != 1 {
		top := p.stack[len(p.stack)-1]
		return nil, p.syntaxError(fmt.Sprintf("Missing closing brace (of section %q, line %d)", top.Name, top.Line))
	}
	return p.stack[0], nil
}

type parser struct {
	file  string
	line  int
	stack []*Section
	path  []string
}

func (p *parser) syntaxError(text string) error { return &SyntaxError{p.file, p.line, text} }

// trim removes leading and trailing whitespace as corosync does. That includes the
// no-break space in Latin-1 and UTF-8, which often appears in text copied from
// tutorials.
func trim(b []byte) string {
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		if !isBlank(r, n, b[0]) {
			break
		}
		b = b[n:]
	}
	for len(b) > 0 {
		r, n := utf8.DecodeLastRune(b)
		if !isBlank(r, n, b[len(b)-1]) {
			break
		}
		b = b[:len(b)-n]
	}
	return string(b)
}

func isBlank(r rune, size int, b byte) bool {
	return r == ' ' || r == '\t' || r == '\r' || r == 0xa0 || r == utf8.RuneError && size == 1 && b == 0xa0
}

func (p *parser) parseLine(raw []byte) error {
	if len(raw) > maxLine {
		return p.syntaxError("Line too long")
	}
	line := trim(raw)
	if line == "" || line[0] == '#' {
		return nil
	}
	switch {
	case strings.Contains(line, "{"):
		return p.open(line)
	case strings.Contains(line, ":"):
		return p.key(line)
	case strings.Contains(line, "}"):
		return p.close(line)
	}
	return p.syntaxError(withHint("Line is not opening or closing section or key value", lineTypoHint(line)))
}

func (p *parser) open(line string) error {
	before, after, _ := strings.Cut(line, "{")
	name := trim([]byte(before))
	switch {
	case name == "":
		return p.syntaxError("Missing section name before opening bracket '{'")
	case trim([]byte(after)) != "":
		return p.syntaxError(withHint("Extra characters after opening bracket '{'", lineTypoHint(line)))
	case len(p.stack) > maxDepth || len(strings.Join(p.path, "."))+1+len(name) > maxKeyPath:
		return p.syntaxError("Start of section makes total cmap path too long")
	}
	s := &Section{Name: name, Line: p.line}
	top := p.stack[len(p.stack)-1]
	top.Subs = append(top.Subs, s)
	p.stack = append(p.stack, s)
	p.path = append(p.path, name)
	return nil
}

func (p *parser) key(line string) error {
	before, after, _ := strings.Cut(line, ":")
	name := trim([]byte(before))
	switch {
	case name == "":
		return p.syntaxError("Key name can't be empty")
	case len(strings.Join(p.path, "."))+1+len(name) > maxKeyPath:
		return p.syntaxError("New key makes total cmap path too long")
	}
	top := p.stack[len(p.stack)-1]
	top.Keys = append(top.Keys, Key{Name: name, Value: trim([]byte(after)), Line: p.line})
	return nil
}

func (p *parser) close(line string) error {
	switch {
	case line != "}":
		return p.syntaxError(withHint("Extra characters before or after closing bracket '}'", lineTypoHint(line)))
	case len(p.stack) == 1:
		return p.syntaxError("Unexpected closing brace")
	}
	p.stack = p.stack[:len(p.stack)-1]
	p.path = p.path[:len(p.path)-1]
	return nil
}
