// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package output writes the <pacemaker-result> envelope that the tools use for XML output. The
// envelope contains the request, the tool's own elements and the status. Front ends parse it
// instead of the text output, so it is written even if the tool fails.
package output
