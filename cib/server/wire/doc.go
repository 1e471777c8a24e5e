// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire converts between the CIB's Go types and their protobuf forms. Only cib/server and cib/client use it.
package wire
