// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package envfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/savedtext"
)

// maxValue is the maximum size of one value, in bytes. Linux cannot start a program with a variable of twice this size.
const maxValue = 64 << 10

// A parser reads the assignments of one file.
type parser struct {
	rest    string // the text that has not been read yet
	isShell bool   // the parser follows the shell and not systemd
	vars    map[string]string
	outer   func(name string) string // looks up a variable that the file has not set
	problem error                    // why the current assignment cannot be used, or nil
	depth   int                      // the number of enclosing "if" and other compound commands
}

// Parse returns the variables that a shell would set if it ran the text. The function getenv supplies the variables
// that the text uses without setting them. Parse skips what only a shell can evaluate, such as commands, and returns an
// error with the line number for each such statement. The errors never contain a value, which might be a password.
func Parse(data []byte, getenv func(name string) string) (map[string]string, []error) {
	text, err := savedtext.Decode(data)
	if err != nil {
		return map[string]string{}, []error{fmt.Errorf("line 1: %w", err)}
	}
	return (&parser{rest: text, isShell: true, outer: getenv}).parse()
}

// ParseAsSystemd returns the variables that systemd sets for an EnvironmentFile= with the given text. Unlike a shell,
// systemd does not know "export", variable references or comments at the end of a line.
func ParseAsSystemd(data []byte) map[string]string {
	vars, _ := (&parser{rest: strings.ReplaceAll(string(data), "\r\n", "\n")}).parse() // systemd skips invalid lines too
	return vars
}

func (p *parser) parse() (map[string]string, []error) {
	var errs []error
	p.vars = map[string]string{}
	for line := 1; p.rest != ""; {
		before := p.rest
		if err := p.statement(); err != nil {
			errs = append(errs, fmt.Errorf("line %d: %w", line, err))
		}
		line += strings.Count(before[:len(before)-len(p.rest)], "\n")
	}
	return p.vars, errs
}

// statement reads a separator, a comment, an assignment or a command.
func (p *parser) statement() error {
	switch c := p.rest[0]; {
	case c == ' ', c == '\t', c == '\n':
		p.rest = p.rest[1:]
		return nil
	case c == '#', c == ';': // A leading semicolon is a comment for systemd, and an error for a shell.
		p.readLine()
		return nil
	}
	hasExport := p.isShell && isExport(p.rest)
	if hasExport {
		p.rest = strings.TrimLeft(p.rest[len("export"):], " \t")
	}
	name := leadingName(p.rest)
	value, isAssignment := strings.CutPrefix(strings.TrimLeft(p.rest[len(name):], " \t"), "=")
	if name == "" || !isAssignment {
		if hasExport {
			p.readValue() // Skip the names, because all variables are exported anyway.
			return nil
		}
		p.trackNesting(p.readLine())
		return errors.New("the line is ignored, because it is not of the form NAME=VALUE")
	}
	p.rest = value
	return p.assign(name)
}

// assign reads a value and sets the variable.
func (p *parser) assign(name string) error {
	p.problem = nil
	value := p.readValue()
	switch {
	case p.depth > 0:
		p.problem = errors.New("the assignment is part of a shell command")
	case len(value) > maxValue || strings.ContainsRune(value, 0):
		p.problem = errors.New("the value is too long or contains a NUL byte")
	}
	if p.problem != nil {
		return fmt.Errorf("%s is ignored, because %w", name, p.problem)
	}
	p.vars[name] = value
	return nil
}

// trackNesting notes the compound commands that a line opens or closes. The assignments within them are conditional.
func (p *parser) trackNesting(line string) {
	if !p.isShell {
		return
	}
	line, _, _ = strings.Cut(line, " #")
	for command := range strings.SplitSeq(line, ";") {
		words := strings.Fields(command)
		if len(words) == 0 {
			continue
		}
		switch first := words[0]; {
		case first == "if", first == "case", first == "for", first == "while", first == "until", words[len(words)-1] == "{":
			p.depth++
		case first == "fi", first == "esac", first == "done", first == "}":
			p.depth = max(p.depth-1, 0)
		}
	}
}

func (p *parser) readLine() (line string) {
	line, _, _ = strings.Cut(p.rest, "\n")
	p.rest = p.rest[len(line):]
	return line
}

// readValue reads the right side of an assignment.
func (p *parser) readValue() string {
	var value strings.Builder
	isBare := false // An unquoted character has been read. For systemd, later quotation marks are part of the value.
	for p.rest != "" && p.rest[0] != '\n' {
		switch c := p.rest[0]; {
		case c == ' ', c == '\t', c == ';' && p.isShell:
			separator, isEnd := p.readSeparator()
			if isEnd {
				return value.String()
			}
			if value.Len() > 0 {
				value.WriteString(separator)
			}
		case (c == '\'' || c == '"') && (p.isShell || !isBare):
			p.readQuoted(&value)
		default:
			isBare = true
			p.readCharacter(&value, false)
		}
	}
	return value.String()
}

// readSeparator reads unquoted spaces and semicolons, and reports whether they end the value. If a shell would run the
// following words as a command, those words belong to the value, as they do for systemd.
func (p *parser) readSeparator() (separator string, isEnd bool) {
	cutset := " \t"
	if p.isShell {
		cutset += ";"
	}
	next := strings.TrimLeft(p.rest, cutset)
	separator, p.rest = p.rest[:len(p.rest)-len(next)], next
	if next == "" || next[0] == '\n' {
		return separator, true
	}
	name := leadingName(next)
	isStatement := next[0] == '#' || isExport(next) || name != "" && strings.HasPrefix(next[len(name):], "=")
	isInCommand := p.depth > 0 && strings.Contains(separator, ";") // The next word may be "fi".
	return separator, p.isShell && (isStatement && p.problem == nil || isInCommand)
}

// readQuoted reads a string in single or double quotes.
func (p *parser) readQuoted(value *strings.Builder) {
	quote, start := p.rest[0], p.rest
	p.rest = p.rest[1:]
	for p.rest != "" {
		switch {
		case p.rest[0] == quote:
			p.rest = p.rest[1:]
			return
		case quote == '\'':
			value.WriteByte(p.rest[0])
			p.rest = p.rest[1:]
		default:
			p.readCharacter(value, true)
		}
	}
	// Continue with the next line, so that one mistake does not hide all later variables.
	p.problem = errors.New("a closing quotation mark is missing")
	if end := strings.IndexByte(start, '\n'); end >= 0 {
		p.rest = start[end:]
	}
}

// readCharacter reads one character, an escape sequence or a reference to a variable.
func (p *parser) readCharacter(value *strings.Builder, isQuoted bool) {
	c := p.rest[0]
	p.rest = p.rest[1:]
	switch {
	case c == '\\' && p.rest != "" && (!isQuoted || strings.IndexByte("$`\"\\\n", p.rest[0]) >= 0):
		if p.rest[0] != '\n' {
			value.WriteByte(p.rest[0])
		}
		p.rest = p.rest[1:]
	case p.isShell && (c == '`' || c == '$' && strings.HasPrefix(p.rest, "(")):
		p.problem = errors.New("its value is the output of a command")
	case p.isShell && c == '$':
		if text := p.readReference(); value.Len() <= maxValue {
			value.WriteString(text)
		}
	default:
		value.WriteByte(c)
	}
}

// readReference reads what follows a dollar sign, and returns its value. It supports $NAME, ${NAME} and ${NAME:-TEXT}.
func (p *parser) readReference() string {
	if name := leadingName(p.rest); name != "" {
		p.rest = p.rest[len(name):]
		return p.lookup(name)
	}
	inner, isBraced := strings.CutPrefix(p.rest, "{")
	if !isBraced {
		return "$"
	}
	name := leadingName(inner)
	end := strings.IndexAny(inner, "}\n$`'\"\\")
	if name != "" && end >= 0 && inner[end] == '}' {
		if fallback, ok := strings.CutPrefix(inner[len(name):end], ":-"); ok || end == len(name) {
			p.rest = inner[end+1:]
			if value := p.lookup(name); value != "" {
				return value
			}
			return fallback
		}
	}
	p.problem = errors.New("only $NAME, ${NAME} and ${NAME:-TEXT} are expanded")
	return ""
}

func (p *parser) lookup(name string) string {
	if value, ok := p.vars[name]; ok {
		return value
	}
	return p.outer(name)
}

// leadingName returns the variable name with which the text begins, or "".
func leadingName(text string) string {
	for i, c := range []byte(text) {
		if c != '_' && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (i == 0 || c < '0' || c > '9') {
			return text[:i]
		}
	}
	return text
}

func isExport(text string) bool {
	return strings.HasPrefix(text, "export ") || strings.HasPrefix(text, "export\t")
}
