// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package firstrun is quorate init: the questions of a first cluster. The shell's
// cluster init does the work.
package firstrun
