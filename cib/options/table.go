// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"slices"
	"sync"
)

// An optionIndex holds the options of one kind and finds them by any of their names.
type optionIndex struct {
	rows   []*Option
	byName map[string]*Option
}

// The indexes are built lazily, because a command-line tool usually needs at most one of them.
var indexes = [...]func() optionIndex{
	OfCluster:    lazyIndex(OfCluster, 0, func() []Option { return clusterOptions }),
	OfPrimitive:  lazyIndex(OfPrimitive, 0, func() []Option { return metaAttributes }),
	OfCollection: lazyIndex(OfCollection, 0, func() []Option { return collectionAttributes }),
	OfOperation:  lazyIndex(OfOperation, 0, func() []Option { return operationAttributes }),
	OfDevice: lazyIndex(OfDevice, Fenced,
		func() []Option { return slices.Concat(deviceParameters, actionParameters()) }),
	OfConfiguration: lazyIndex(OfConfiguration, 0, func() []Option { return sections }),
}

func lazyIndex(kind Kind, documents Daemon, table func() []Option) func() optionIndex {
	return sync.OnceValue(func() optionIndex {
		rows := table()
		s := optionIndex{make([]*Option, len(rows)), make(map[string]*Option, 2*len(rows))}
		for i := range rows {
			o := &rows[i]
			o.Kind = kind
			o.Documents |= documents
			o.allSpellings = o.spellings()
			for _, name := range o.allSpellings {
				s.byName[name] = o
			}
			s.rows[i] = o
		}
		return s
	})
}

func indexOf(kind Kind) optionIndex {
	if kind < 0 || int(kind) >= len(indexes) {
		return optionIndex{}
	}
	return indexes[kind]()
}

// Of returns the options of one kind in table order. The options are shared and must not be modified.
func Of(kind Kind) []*Option {
	return slices.Clone(indexOf(kind).rows)
}
