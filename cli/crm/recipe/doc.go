// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package recipe turns a few parameters into the configuration of a usual service, as text
// of the configure language. It does no I/O and knows no cluster.
//
// A parameter of a part of the service has the part's name before it, as in virtual-ip:ip.
// The short name will do; it means the first parameter that has it.
package recipe
