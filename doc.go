// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quorate embeds the files that an installation needs in addition to the programs. With these files, the
// quorate program can install itself without a source tree. The package is in the root directory of the
// repository, because a Go package can embed only files in its own directory and subdirectories.
package quorate
