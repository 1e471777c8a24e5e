// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package readings

// ConditionsSocket is the name of the socket on which the scheduler daemon serves [Conditions].
const ConditionsSocket = "pengined-conditions"

// Conditions reports whether each configured resource runs and, if it does not, whether that is intended.
type Conditions struct {
	Failed    bool // the conditions could not be determined
	Resources []Condition
}

// A Condition describes a primitive or a bundle.
type Condition struct {
	Resource  string
	Service   string // the ID of the top-level resource that is or contains the resource
	Condition string // a value of explain.Condition
}
