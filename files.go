// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate

import "embed"

// Files are the parts of the source tree that dist/install.sh reads, and that script.
//
//go:embed all:dist agents/scripts/ocf agents/scripts/fence_* docs README.md CHANGELOG.md LICENSE LICENSE.GPL-3
var Files embed.FS
