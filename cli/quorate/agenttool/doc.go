// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package agenttool implements quorate ocf NAME ACTION, which runs one of the agents that Quorate
// ships.
package agenttool
