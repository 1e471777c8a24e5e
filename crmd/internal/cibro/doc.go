// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibro serves Pacemaker's socket cib_ro, through which sbd reads the CIB with libcib. The controller serves it on
// behalf of the CIB daemon, because sbd must lose this connection before it learns of a clean stop.
//
// A client can query the whole CIB or one section, as far as the ACLs allow, and can ask to be notified of changes. All
// other requests are refused.
//
// A notification carries no patch, which makes sbd query the CIB again. That is expensive, so a client gets no further
// notification until it has sent a query and a short pause has passed.
//
// Each connection has one goroutine for its requests, and two more if it has asked for notifications.
package cibro
