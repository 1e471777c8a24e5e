// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe generates the configuration of a common service from a few parameters, as
// text in the crm language. It does no I/O.
//
// A recipe may create auxiliary resources, such as an IP address. Their parameters have a prefix,
// as in virtual-ip:ip. If the user omits the prefix, the first parameter with that name is used.
package recipe
