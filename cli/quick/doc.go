// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quick lists the tools that scripts and agents call frequently. These tools are part of the quorate
// program, and they are also built as a separate, smaller program. The smaller program starts about a third
// faster, because it omits the code for terminals, metrics and the messaging tools.
package quick
