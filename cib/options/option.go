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

// The option types, named as in Pacemaker's tools.
const (
	Boolean    Type = "boolean"
	Duration   Type = "duration"
	Timeout    Type = "timeout" // a duration for which a negative value has a special meaning
	Integer    Type = "integer"
	Score      Type = "score"
	Percentage Type = "percentage"
	Port       Type = "port"
	Select     Type = "select" // one of Option.Values
	String     Type = "string"
)

// A Kind is the place in the CIB where an option is set.
type Kind int

// The kinds of options.
const (
	OfCluster       Kind = iota // crm_config
	OfPrimitive                 // meta_attributes of any resource
	OfCollection                // meta_attributes of groups and clones
	OfOperation                 // attributes of op, and its meta_attributes
	OfDevice                    // instance attributes of a fence device
	OfConfiguration             // a whole section of the configuration
)

// A Daemon is a bit set of Pacemaker daemons. It says which daemons list an option in
// their metadata.
type Daemon int

// The daemons, as bit flags.
const (
	Controld Daemon = 1 << iota
	Schedulerd
	Based
	Fenced
)

// An Option describes one setting.
type Option struct {
	Name  string // the name in Pacemaker 2.1, which most configurations use
	Newer string // the name since Pacemaker 3, if it differs
	Older string // the name in old configurations, if it differs
	Kind  Kind
	Type  Type
	// Default is the value that applies if the option is not set. It is "" if the option
	// has no default, or if the field Text describes the default.
	Default string
	Values  []string // the allowed values of a Select option
	// Unit is the unit of a numeric option, such as "actions". Durations are in seconds.
	Unit string
	// Text is a one-sentence description.
	Text string
	// Since is the Pacemaker release that introduced the option; "" means 1.1 or older.
	Since string
	// UsedBy lists the packages that act on the option.
	UsedBy []string
	// Idle is the reason why the option has no effect, or "" if the option works. A warning gives this
	// reason if the option is set.
	Idle string

	Advanced  bool   // intended for advanced users only
	Generated bool   // set by the cluster itself
	Documents Daemon // the daemons that list this option in their metadata

	allSpellings []string          // the cached result of the spellings method
	keywords     []string          // keywords that are accepted in addition to numbers or Values
	aliases      map[string]string // maps aliases to their canonical values
	fallback     string            // the value used in place of an invalid one; "" means Default
	prefersTrue  bool              // if the option is set under two names, the value true wins instead of the newer name
	positive     bool              // the number or duration must be greater than 0
}

// Names returns the names of an option in order of precedence.
func (o *Option) Names() []string {
	var names []string
	for _, n := range []string{o.Newer, o.Name, o.Older} {
		if n != "" {
			names = append(names, n)
		}
	}
	return names
}

// spellings returns the names of an option. For a cluster option, it adds the Pacemaker 1
// spelling with underscores, such as stonith_enabled. Newer schemas forbid that spelling.
func (o *Option) spellings() []string {
	names := o.Names()
	if o.Kind == OfCluster {
		names = append(names, strings.ReplaceAll(o.Name, "-", "_"))
	}
	return names
}

// Valid reports whether text is a valid value for the option.
func (o *Option) Valid(text string) bool {
	if findIgnoringCase(o.keywords, text) != "" {
		return true
	}
	switch o.Type {
	case Boolean:
		_, ok := value.Bool(text)
		return ok
	case Duration:
		d, ok := value.Duration(text)
		return ok && (!o.positive || d > 0)
	case Timeout:
		_, ok := value.Duration(strings.TrimPrefix(strings.TrimSpace(text), "-"))
		return ok
	case Integer, Score, Percentage, Port:
		n, ok := value.Score(text)
		return ok && (!o.positive || n > 0) && (o.Type != Percentage || n >= 0)
	case Select:
		return findIgnoringCase(o.Values, text) != ""
	}
	return true
}

// findIgnoringCase returns the item of list that equals text, ignoring case, or "" if there
// is none.
func findIgnoringCase(list []string, text string) string {
	i := slices.IndexFunc(list, func(w string) bool { return strings.EqualFold(w, text) })
	if i < 0 {
		return ""
	}
	return list[i]
}
