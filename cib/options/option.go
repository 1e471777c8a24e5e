// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// A Type is the kind of value that an option takes.
type Type string

// The types, by the names that Pacemaker's tools use.
const (
	Boolean    Type = "boolean"
	Duration   Type = "duration"
	Timeout    Type = "timeout" // a duration; a negative number has a meaning of its own
	Integer    Type = "integer"
	Score      Type = "score"
	Percentage Type = "percentage"
	Port       Type = "port"
	Select     Type = "select" // one of Option.Values
	String     Type = "string"
)

// A Kind is the place in the CIB where an option is set.
type Kind int

// The kinds.
const (
	OfCluster       Kind = iota // crm_config
	OfPrimitive                 // meta_attributes of any resource
	OfCollection                // meta_attributes of groups and clones
	OfOperation                 // attributes of op, and its meta_attributes
	OfDevice                    // instance attributes of a fence device
	OfConfiguration             // a whole section of the configuration
)

// A Daemon is one of Pacemaker's daemons; each documents some of the options.
type Daemon int

// The daemons; the values are flags.
const (
	Controld Daemon = 1 << iota
	Schedulerd
	Based
	Fenced
)

// An Option is one row of the table.
type Option struct {
	Name  string // as Pacemaker 2.1 writes it, which most configurations have
	Newer string // its name since Pacemaker 3, where that differs
	Older string // its name in old configurations
	Kind  Kind
	Type  Type
	// Default is the value where none is set; "" is none, or one that Text explains.
	Default string
	Values  []string // of type Select: the words it takes
	// Unit is what a number counts, such as actions; durations are in seconds.
	Unit string
	// Text is one sentence for people.
	Text string
	// Since is the release of Pacemaker that introduced the option; "" is 1.1 or
	// older.
	Since string
	// UsedBy lists the packages that act on the option.
	UsedBy []string
	// Idle says why the option has no effect; "" where it works. Whoever sets it is
	// told so.
	Idle string

	Advanced  bool   // for people who know why
	Generated bool   // set by the cluster itself
	Documents Daemon // the daemons whose metadata list it

	spelled  []string          // its spellings, once it is in the table
	words    []string          // accepted beside numbers, or beside Values
	same     map[string]string // what else some of the words mean
	instead  string            // what a value that is not understood means; "" is Default
	positive bool              // a number has to be above 0
}

// Names lists the names of an option; where several are set, the first counts.
func (o *Option) Names() []string {
	var names []string
	for _, n := range []string{o.Newer, o.Name, o.Older} {
		if n != "" {
			names = append(names, n)
		}
	}
	return names
}

// spellings are the names of an option with those that only configurations of
// Pacemaker 1 have, such as stonith_enabled: newer schemas forbid them.
func (o *Option) spellings() []string {
	names := o.Names()
	if o.Kind == OfCluster {
		names = append(names, strings.ReplaceAll(o.Name, "-", "_"))
	}
	return names
}

// Valid reports whether the option can have the value.
func (o *Option) Valid(text string) bool {
	if word(o.words, text) != "" {
		return true
	}
	switch o.Type {
	case Boolean:
		_, ok := value.Bool(text)
		return ok
	case Duration:
		_, ok := value.Duration(text)
		return ok
	case Timeout:
		_, ok := value.Duration(strings.TrimPrefix(strings.TrimSpace(text), "-"))
		return ok
	case Integer, Score, Percentage, Port:
		n, ok := value.Score(text)
		return ok && (!o.positive || n > 0) && (o.Type != Percentage || n >= 0)
	case Select:
		return word(o.Values, text) != ""
	}
	return true
}

// word finds a word in a list in any letter case; "" where it is not there.
func word(list []string, text string) string {
	i := slices.IndexFunc(list, func(w string) bool { return strings.EqualFold(w, text) })
	if i < 0 {
		return ""
	}
	return list[i]
}
