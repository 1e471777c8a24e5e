// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

// versionObjects describes the output of --version. docs/operations/json/version.md gives the meaning of each field.
var versionObjects = objects{
	"version": {
		{"program", "version@program", "string"},
		{"version", "version@version", "string"},
		{"author", "version@author", "string"},
		{"build", "version@build", "string"},
		{"features", "version@features", "string"},
	},
}
