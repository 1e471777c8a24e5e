// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package web serves the console: sessions, pages, and the stream that keeps them live.
//
// Pages are rendered on the server and can be read without JavaScript. When the stream
// says that something changed, the script fetches the same page again and merges the
// parts marked data-live, so a live page equals a fresh one.
//
// The cookie only reads, since browsers send it to every port of the host. Acting takes a
// second secret, which the page keeps in its origin's storage and sends as a header. The
// daemons decide what a user may do; a disabled button merely says so beforehand.
package web
