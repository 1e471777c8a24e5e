// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package login is both ends of the socket between consoled and its login helper.
//
// The helper starts as root for one connection. It checks one password, becomes that user
// for good, and then connects to the daemons on request and passes the sockets over. The
// daemons see the user, so consoled has no rights but those of whoever is logged in.
//
// The helper runs once for each user, so this package imports nothing large.
package login
