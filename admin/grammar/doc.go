// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package grammar implements the configuration language of the crm shell. It converts each kind
// of configuration object between text and XML.
//
// The variable kinds is a table with one entry for each kind of object. [Parse] converts words to an XML element,
// and [Text] converts an XML element to words. To check that the language can express an object, Text parses its
// own output and compares the result with the original element. If the two differ, Text returns raw XML instead,
// which Parse also accepts. As a result, nothing is lost when a user edits the configuration as text.
//
// Parse does not generate the IDs that the user omitted. The function [Name] adds those IDs. If the object has a
// previous version, Name reuses the IDs from that version.
//
// The package is pure and does no I/O.
package grammar
