// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package form defines the console's forms, validates their input, and applies the change to a
// configuration. It is pure. The fields come from agent metadata, cib/options and the recipes of
// the crm shell.
//
// A form submits each value together with the value that it displayed, and only the values that
// differ are applied. It therefore never reverts a concurrent change, and it can leave a secret
// unchanged without knowing it.
package form
