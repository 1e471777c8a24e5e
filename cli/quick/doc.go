// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quick lists the tools that scripts and agents call frequently. They are also built as a
// separate program, which starts a third faster because it omits the code for terminals, metrics
// and the messaging tools. The quorate program includes them too.
package quick
