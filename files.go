// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate

import "embed"

// Files contains the script dist/install.sh and the parts of the source tree that the script reads.
//
//go:embed all:dist agents/scripts/ocf agents/scripts/fence_* docs README.md CHANGELOG.md LICENSE LICENSE.GPL-3
var Files embed.FS
