// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quick lists the tools that scripts and agents call over and over. They are a
// program of their own, which starts a third sooner: it has nothing of what terminals,
// metrics and the ring's own tools need. The program quorate has them too.
package quick
