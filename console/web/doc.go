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
// The session cookie allows only reading, because browsers send cookies to every port of the host, not just to the
// console. Actions require a second secret, called the action key. The page keeps the action key in the browser's
// per-origin storage and sends it in a request header.
//
// The user's account is checked before each action, before each later step of a job, and twice a minute. If the account
// has been revoked, all of its sessions end. An action is refused if the check cannot be made.
//
// The daemons, not the console, enforce the user's permissions. A disabled button is only a hint that the daemons
// would refuse the action.
package web
