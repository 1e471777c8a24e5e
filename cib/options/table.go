// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"slices"
	"sync"
)

// A shelf has the rows of one kind, and finds each by all its names.
type shelf struct {
	rows   []*Option
	byName map[string]*Option
}

// shelves are filled when somebody asks: most calls of a tool need one or none.
var shelves = [...]func() shelf{
	OfCluster:       shelve(OfCluster, 0, func() []Option { return clusterOptions }),
	OfPrimitive:     shelve(OfPrimitive, 0, func() []Option { return metaAttributes }),
	OfCollection:    shelve(OfCollection, 0, func() []Option { return collectionAttributes }),
	OfOperation:     shelve(OfOperation, 0, func() []Option { return operationAttributes }),
	OfDevice:        shelve(OfDevice, Fenced, func() []Option { return slices.Concat(deviceParameters, actionParameters()) }),
	OfConfiguration: shelve(OfConfiguration, 0, func() []Option { return sections }),
}

func shelve(kind Kind, documents Daemon, table func() []Option) func() shelf {
	return sync.OnceValue(func() shelf {
		rows := table()
		s := shelf{make([]*Option, len(rows)), make(map[string]*Option, 2*len(rows))}
		for i := range rows {
			o := &rows[i]
			o.Kind = kind
			o.Documents |= documents
			o.spelled = o.spellings()
			for _, name := range o.spelled {
				s.byName[name] = o
			}
			s.rows[i] = o
		}
		return s
	})
}

func shelfOf(kind Kind) shelf {
	if kind < 0 || int(kind) >= len(shelves) {
		return shelf{}
	}
	return shelves[kind]()
}

// Of lists the options of one kind in the order of the table. The rows are shared;
// they must not be changed.
func Of(kind Kind) []*Option {
	return slices.Clone(shelfOf(kind).rows)
}
