// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package login implements both ends of the socket between consoled and its login helper.
//
// For each connection, a helper process starts as root. The helper checks one user's password and then permanently
// switches to that user. After that, it connects to the daemons on request and passes the connected sockets to
// consoled. The daemons therefore see the real user, and consoled has no permissions beyond those of the logged-in
// users.
//
// A helper can also check that the account of a logged-in user has not changed. Such a helper answers and exits.
//
// Each logged-in user has a separate helper process. To keep these processes small, this package avoids importing
// large packages.
package login
