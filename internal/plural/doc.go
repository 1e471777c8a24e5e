// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plural chooses between the singular and the plural in English messages.
package plural
