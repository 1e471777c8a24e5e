// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package login implements both ends of the socket between consoled and its login helper.
//
// A helper process starts as root for each connection. It checks one password and permanently
// becomes that user. It then connects to the daemons on request and passes the sockets to consoled.
// The daemons therefore see the real user, and consoled has only the permissions of the users who
// are logged in.
//
// One helper runs for each user, so this package avoids large imports.
package login
