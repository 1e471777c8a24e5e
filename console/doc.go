// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package console is the web console. It has no code of its own.
//
// Pure: view turns a CIB into what pages say, form describes and checks fields, and plan
// works out what an action would do.
//
// Shells: login checks passwords and connects to the daemons as the user, feed follows the
// cluster, job carries plans out, support makes reports, peers reads other clusters, cert
// keeps the certificate, web serves pages, and program puts consoled together.
package console
