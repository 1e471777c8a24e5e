// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agentstate tells the state that resource agents store in the CIB's configuration section from the
// configuration that people write. An old promotion score can promote a database that lacks acknowledged
// transactions, so no command that restores, reverts or loads a configuration may change such state.
//
// The rule depends only on names. A permanent node attribute or a cluster property is state if its name is one that
// the common agents use, or if an agent has ever written that name in this cluster. The first part also covers
// documents from Pacemaker and from ad9bb27 and before. For the second part, the tools that agents call use a
// [Recording] store, which lists each further name in a cluster property set.
//
// Everything except [Recording] is pure.
package agentstate
