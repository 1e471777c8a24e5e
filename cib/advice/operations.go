// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// checkOperations checks for recurring operations that never run.
func (c *checker) checkOperations() {
	for list := range document.All(document.Section(c.root, "resources"), "operations") {
		type recurring struct {
			name  string
			every time.Duration
		}
		first := map[recurring]*etree.Element{}
		var once *etree.Element
		watched := false
		for op := range document.Children(list, "op") {
			every, ok := value.Duration(document.Get(op, "interval"))
			switch key := (recurring{document.Get(op, "name"), every}); {
			case !ok || document.Get(op, "enabled") != "" && !value.True(document.Get(op, "enabled")):
				watched = true // another check reports an invalid interval, and a disabled monitor is deliberate
			case every == 0:
				if key.name == "monitor" {
					once = op
				}
			case first[key] != nil:
				c.addHint(op, "%s already runs every %s (%s), and operations are identified by name and interval: "+
					"give this operation another interval, such as %s",
					key.name, document.Get(op, "interval"), document.ID(first[key]), every+time.Second)
			default:
				first[key] = op
				watched = watched || key.name == "monitor"
			}
		}
		if once != nil && !watched {
			c.addHint(once, "interval=%q: this monitor runs only as a probe, "+
				"so failures of the resource go undetected: give it an interval such as 10s",
				document.Get(once, "interval"))
		}
	}
}
