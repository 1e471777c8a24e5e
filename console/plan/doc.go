// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan works out what an action would do before anything is done. It is pure.
//
// A request is a query, such as do=standby&node=node1. [Make] turns it into steps, plays
// each through with the policy engine on a copy of the CIB, and words the result. The
// plan's digest covers the configuration's version, the steps and their consequences, so
// whoever applies a plan can tell that it is still the one that was shown.
package plan
