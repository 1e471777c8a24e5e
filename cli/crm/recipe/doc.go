// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe generates the configuration of a common service from a few parameters, as
// text in the crm language. It does no I/O.
//
// The parameters of an auxiliary resource are prefixed with that resource's name, as in
// virtual-ip:ip. Without the prefix, a name refers to the first parameter that matches.
package recipe
