// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/value"
)

// ParseBool parses a boolean as the CIB spells it, ignoring case. The result ok is false if s is not a boolean.
//
// Deprecated: Read cluster options with [options.Cluster.Bool], which also applies their defaults.
func ParseBool(s string) (v, ok bool) { return value.Bool(s) }

// IsTrue reports whether s is one of the CIB's spellings of true.
//
// Deprecated: Read cluster options with [options.Cluster.Bool], which also applies their defaults.
func IsTrue(s string) bool {
	v, _ := value.Bool(s)
	return v
}

// Get returns the value of a cluster option, or its default if the option is unset or invalid. For a name that is not
// a known option, such as the name of a user's own property, it returns the configured text or "".
//
// Deprecated: Use [options.Cluster.Text] for known options, and [options.Cluster.Values] for other properties.
func (o *Options) Get(name string) string {
	if _, known := options.Lookup(options.OfCluster, name); known {
		return o.Text(name)
	}
	return o.Values()[name]
}
