// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package web serves the console: sessions, pages, and the event stream that keeps the
// pages up to date.
//
// Pages are rendered on the server and can be read without JavaScript. When the event
// stream reports a change, the page's script fetches the same page again and merges the
// parts marked data-live. An updated page is therefore always identical to a freshly
// loaded one.
//
// The session cookie allows only reading, because browsers send it to every port of the
// host. Actions require a second secret, the action key, which the page keeps in its
// origin's storage and sends as a header. The daemons enforce the user's permissions. A
// disabled button is only a hint that they would refuse the action.
package web
