// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peers implements the overview of several clusters. A console returns its [Summary] to any
// client that presents its token, and the token allows nothing else. It fetches the summaries of
// the consoles listed in a file, and authenticates each by its pinned public key.
package peers
