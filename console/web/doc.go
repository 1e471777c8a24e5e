// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package web serves the console: sessions, pages, and the stream that keeps them live.
//
// Pages are rendered on the server and can be read without JavaScript. When the event stream
// reports a change, the script fetches the same page again and merges the parts marked data-live,
// so a live page is always identical to a freshly loaded one.
//
// The session cookie allows only reading, because browsers send it to every port of the host.
// Actions require a second secret, which the page keeps in its origin's storage and sends as a
// header. The daemons enforce what a user may do, and a disabled button only shows that in advance.
package web
