// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package words splits the input of the crm shell into commands and words, and quotes words so that
// they can be parsed again.
//
// A command is one line, and a trailing backslash continues it. Words are separated by whitespace
// and may be quoted as in a POSIX shell, but variables and globs are not expanded. A line that
// starts with # is a comment. [FromArguments] applies the same quoting to a program's arguments.
//
// Text that was pasted from a web page, a PDF file or a terminal often contains characters that only look right.
// Each [Command] therefore carries a list of [Finding] values, which name the line, the column and the character.
// A finding is fatal if the words cannot be what the author meant, and is a warning otherwise. Quoting a word prevents
// every fatal finding in it.
package words
