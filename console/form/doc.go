// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package form defines the console's forms, validates their input, and applies the change
// to a configuration. It is pure. The fields come from agent metadata, cib/options and the
// recipes of the crm shell.
//
// For each field, a form submits both the new value and the value that it originally
// displayed. Only fields in which the two differ are applied. A form therefore never
// reverts a concurrent change, and it can leave a secret unchanged without knowing the
// secret.
package form
