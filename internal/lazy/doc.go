// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lazy initializes values on first use. All tools are linked into one program, so
// any work done in package-level variables would slow down the startup of every tool.
package lazy
