// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

// A List is a writer for nested lists. It is implemented by [Text] and by other output formats. Calling Begin with
// an empty header starts a list without a header.
type List interface {
	Begin(header string)
	Item(line string)
	End()
}

// lazyList is a List that writes its header only when the first item is added.
type lazyList struct {
	List

	header string
	begun  bool
}

func (l *lazyList) start() {
	if !l.begun {
		l.begun = true
		l.List.Begin(l.header)
	}
}

// Begin implements [List].
func (l *lazyList) Begin(header string) {
	l.start()
	l.List.Begin(header)
}

// Item implements [List].
func (l *lazyList) Item(line string) {
	l.start()
	l.List.Item(line)
}

// finish ends the list and reports whether its header was written.
func (l *lazyList) finish() bool {
	if l.begun {
		l.End()
	}
	return l.begun
}
