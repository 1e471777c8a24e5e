// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe generates the configuration of a common service from a few parameters, as
// text in the crm language. It does no I/O.
//
// A recipe may create auxiliary resources, such as an IP address. The parameters of an auxiliary resource have a
// prefix, as in virtual-ip:ip. The user may omit the prefix and write just "ip". The name then refers to the first
// parameter in the recipe that is called "ip".
package recipe
