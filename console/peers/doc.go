// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peers is the overview of several clusters. A console gives its [Summary] to
// whoever shows its token, and fetches those of the consoles in a file, each of which it
// knows by its public key. The token allows nothing else.
package peers
