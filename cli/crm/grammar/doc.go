// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package grammar implements the configuration language of the crm shell. It converts each kind
// of configuration object between text and XML.
//
// The table named kinds has one entry for each kind of object. [Parse] converts words to an
// element, and [Text] converts an element to words. Text parses its own output and compares the
// result with the original. If the language cannot express the object, Text emits raw XML, which
// Parse also accepts. Nothing is therefore lost when a configuration passes through an editor.
//
// Parsed elements lack generated IDs. [Name] adds them, reusing the IDs of the previous version
// of the object if there is one.
//
// The package is pure and does no I/O.
package grammar
