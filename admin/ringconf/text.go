// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ringconf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/messaging/conf"
)

// Path is the location of corosync.conf on a node.
const Path = "/etc/corosync/corosync.conf"

// A File is a corosync.conf that is being edited. After an edit fails, later edits do nothing and
// [File.Text] returns the error.
type File struct {
	original string
	lines    []string
	root     *conf.Section
	err      error
}

// Edit parses text and returns a File for editing it.
func Edit(text string) *File {
	f := &File{original: text, root: &conf.Section{}}
	f.splice(0, 0, strings.Split(strings.TrimSuffix(text, "\n"), "\n")...)
	return f
}

// Text returns the edited text. It also returns an error if an edit has failed, or if messagingd would reject the
// text.
func (f *File) Text() (string, error) {
	if f.err != nil {
		return "", f.err
	}
	now, err := conf.Build(Path, f.root)
	if err == nil {
		before, _ := conf.Read(Path, []byte(f.original)) // an invalid original excuses nothing
		err = errors.Join(now.Introduced(before)...)
	}
	return strings.Join(f.lines, "\n") + "\n", err
}

// Err returns the first error of parsing or editing.
func (f *File) Err() error { return f.err }

// Get returns the values at a path, one for each section that has the key.
func (f *File) Get(path string) []string {
	parents, name := split(path)
	var values []string
	for _, s := range f.sections(parents) {
		if k, ok := keyOf(s, name); ok {
			values = append(values, k.Value)
		}
	}
	return values
}

var validPath = lazy.Regexp(`^\w+(\.\w+)+$`)

// Set sets a key, creating any missing sections.
func (f *File) Set(path, value string) {
	if !validPath().MatchString(path) {
		f.fail("%q is not a path such as totem.token", path)
	}
	if strings.TrimSpace(value) == "" || !quote.Plain(value) || strings.ContainsAny(value, "{}") {
		f.fail("%s: %q is not a valid value: expected one line without braces", path, value)
	}
	parents, name := split(path)
	s := f.ensureSection(parents)
	if s == nil {
		return
	}
	if k, ok := keyOf(s, name); ok {
		f.splice(k.Line-1, k.Line, f.indent(k.Line)+name+": "+value)
		return
	}
	f.add(s, name+": "+value)
}

// Delete removes the keys or sections at a path.
func (f *File) Delete(path string) {
	for f.err == nil {
		from, to := f.lineRange(path)
		if from == to {
			return
		}
		f.splice(from, to)
		if _, last := split(path); isPosition(last) {
			return // delete only once; the same index now refers to the next section
		}
	}
}

// lineRange returns the range of lines of the first key or section at a path.
func (f *File) lineRange(path string) (from, to int) {
	parents, name := split(path)
	for _, s := range f.sections(parents) {
		if k, ok := keyOf(s, name); ok {
			return k.Line - 1, k.Line
		}
	}
	if found := f.sections(append(parents, name)); len(found) > 0 && found[0] != f.root {
		return found[0].Line - 1, f.closingLine(found[0]) + 1
	}
	return 0, 0
}

func (f *File) fail(format string, args ...any) {
	if f.err == nil {
		f.err = fmt.Errorf(format, args...)
	}
}

// splice replaces a range of lines and parses the result.
func (f *File) splice(from, to int, with ...string) {
	if f.err != nil {
		return
	}
	lines := slices.Concat(f.lines[:from], with, f.lines[to:])
	root, err := conf.Parse(Path, []byte(strings.Join(lines, "\n")))
	if f.err = err; err == nil {
		f.lines, f.root = lines, root
	}
}

func (f *File) sections(steps []string) []*conf.Section {
	found := []*conf.Section{f.root}
	for _, step := range steps {
		var next []*conf.Section
		for i, s := range found {
			if step == strconv.Itoa(i) {
				next = append(next, s)
			}
			for _, sub := range s.Subs {
				if sub.Name == step {
					next = append(next, sub)
				}
			}
		}
		found = next
	}
	return found
}

// ensureSection returns the single section at a path, creating it if necessary. It returns nil after an
// error.
func (f *File) ensureSection(steps []string) *conf.Section {
	found, path := f.sections(steps), strings.Join(steps, ".")
	switch {
	case f.err != nil:
	case len(found) == 1:
		return found[0]
	case len(found) > 1:
		f.fail("there are %d sections named %s: choose one by its position, as in %[2]s.0", len(found), path)
	case isPosition(steps[len(steps)-1]):
		f.fail("there is no section %s", path)
	default:
		if parent := f.ensureSection(steps[:len(steps)-1]); parent != nil {
			f.add(parent, steps[len(steps)-1]+" {", "}")
			return f.ensureSection(steps)
		}
	}
	return nil
}

// add appends lines to a section, with the same indentation as its existing lines.
func (f *File) add(s *conf.Section, lines ...string) {
	if s == f.root {
		f.splice(len(f.lines), len(f.lines), append([]string{""}, lines...)...)
		return
	}
	indent := f.indent(s.Line) + "\t"
	if len(s.Keys) > 0 {
		indent = f.indent(s.Keys[0].Line)
	} else if len(s.Subs) > 0 {
		indent = f.indent(s.Subs[0].Line)
	}
	for i := range lines {
		lines[i] = indent + lines[i]
	}
	f.splice(f.closingLine(s), f.closingLine(s), lines...)
}

// closingLine returns the index of a section's closing line.
func (f *File) closingLine(s *conf.Section) int {
	at := s.Line
	if n := len(s.Keys); n > 0 {
		at = s.Keys[n-1].Line
	}
	if n := len(s.Subs); n > 0 {
		at = max(at, f.closingLine(s.Subs[n-1])+1)
	}
	// Start the search after the section's last key and last subsection. From there on, the first closing brace
	// outside a comment is the end of the section.
	return at + slices.IndexFunc(f.lines[at:], func(l string) bool { return strings.Contains(l, "}") && !strings.Contains(l, "#") })
}

func (f *File) indent(line int) string {
	text := f.lines[line-1]
	return text[:len(text)-len(strings.TrimLeft(text, " \t"))]
}

func split(path string) (parents []string, name string) {
	steps := strings.Split(path, ".")
	return steps[:len(steps)-1], steps[len(steps)-1]
}

func isPosition(step string) bool { return strings.Trim(step, "0123456789") == "" }

// keyOf returns the last key with the given name, which is the one that takes effect.
func keyOf(s *conf.Section, name string) (conf.Key, bool) {
	for _, k := range slices.Backward(s.Keys) {
		if k.Name == name {
			return k, true
		}
	}
	return conf.Key{}, false
}
