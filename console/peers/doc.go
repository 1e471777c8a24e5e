// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peers implements the overview of several clusters. A console returns its
// [Summary] to any client that presents a valid token. The token grants no other access. A
// console also fetches the summaries of the other consoles listed in a file, and
// authenticates each console by its pinned public key.
package peers
