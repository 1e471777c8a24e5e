// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package xpath

import (
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

var plain = sync.OnceValue(func() *regexp.Regexp {
	const name = `[A-Za-z_][\w.-]*`
	return regexp.MustCompile(`^(` + name + `|\.//|[/*|\[\] ]|@` + name + `( ?!?= ?('[^']*'|"[^"]*"))?|not\(@` + name + `\))*$`)
})

// IsPlain reports whether an expression consists only of child and descendant steps, unions, and tests for the presence or
// the exact value of attributes. Every version of the library gives the same result for such an expression.
func IsPlain(expr string) bool { return plain().MatchString(expr) }

// PathTo returns an expression that selects only the element at the end of a trail. Every version of the library
// gives the same result for it. A step has a position only if the tag and the ID are ambiguous.
func PathTo(t document.Trail) string {
	steps := []string{"", t[0].Tag}
	for i, e := range t[1:] {
		position, twins := 0, 0
		id, hasID := document.Lookup(e, "id")
		for n, sibling := range t[i].ChildElements() {
			if sibling == e {
				position = n + 1
			}
			if sibling.Tag == e.Tag && (!hasID || document.ID(sibling) == id) {
				twins++
			}
		}
		steps = append(steps, stepTo(e, twins > 1, position))
	}
	return strings.Join(steps, "/")
}

func stepTo(e *etree.Element, isAmbiguous bool, position int) string {
	step := e.FullTag()
	if id, hasID := document.Lookup(e, "id"); hasID {
		step += "[@id=" + Literal(id) + "]"
	}
	if isAmbiguous || !IsPlain(step) {
		return "*[" + strconv.Itoa(position) + "]"
	}
	return step
}
