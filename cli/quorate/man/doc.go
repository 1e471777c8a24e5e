// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package man implements quorate man, which generates the manual pages of the tools and the reference of the
// options in package cib/options.
package man
