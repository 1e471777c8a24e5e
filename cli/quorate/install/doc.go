// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package install implements quorate install, which creates a complete installation from
// the running program. The tools and daemons are installed as links to that program. The
// package unpacks and runs the same script as "make install", so there is only one list of
// installed files.
package install
