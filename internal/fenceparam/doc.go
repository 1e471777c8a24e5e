// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fenceparam interprets the parameters of fence devices, and knows the kinds of the standard fence agents. The
// code that runs an agent and the code that judges a configuration both use it. The package is pure.
package fenceparam
