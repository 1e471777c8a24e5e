// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/step"
)

// dropCall drops a call whose caller has stopped waiting.
func (b *Book) dropCall(t step.Token) {
	delete(b.removals, t)
	b.failed = slices.DeleteFunc(b.failed, func(f *failedCall) bool { return f.Token == t })
	maps.DeleteFunc(b.fences, func(_ string, f fenceCall) bool { return f.token == t })

	maps.DeleteFunc(b.clears, func(_ string, o step.Token) bool { return o == t })
	for id, f := range b.forgets {
		if f.token == t {
			delete(b.forgets, id)
			maps.DeleteFunc(b.byID, func(_, call string) bool { return call == id })
		}
	}
	maps.DeleteFunc(b.asks, func(_ string, a askCall) bool { return a.token == t })
}
