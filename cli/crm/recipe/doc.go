// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe generates the configuration of a common service from a few parameters, as
// text in the crm language. It does no I/O.
//
// A recipe may create auxiliary resources, such as an IP address. The parameter names of an auxiliary resource
// have a prefix, as in virtual-ip:ip. If the user gives a name without a prefix, such as ip, the value goes to the
// recipe's first parameter that has this name.
package recipe
