// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package formats provides the options that Pacemaker's output library adds to each tool with --output-as. These are
// the format "none", the version in XML, and the styles such as --xml-legacy and --text-fancy.
//
// A tool produces plain text or the standard XML result. If a style is requested, this package captures that output
// and converts it.
package formats
