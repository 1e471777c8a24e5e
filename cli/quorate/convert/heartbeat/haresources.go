// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
)

// A word is one whitespace-separated field of the haresources file. It names either a service's preferred node or
// a resource.
type word struct {
	at   plan.Place
	text string
}

// splitLogicalLines returns the words of each logical line of haresources. Comments are removed
// before continuation lines are joined.
func (c *converter) splitLogicalLines(text []string) [][]word {
	var groups [][]word
	var open []word
	for i, line := range append(text, "") {
		at := plan.Place{File: resourcesFile, Line: i + 1}
		line, _, _ = strings.Cut(line, "#")
		body, continues := strings.CutSuffix(strings.TrimSpace(line), `\`)
		if continues && !strings.HasSuffix(line, `\`) {
			c.Errorf(at, `the backslash (\) is followed by a space, so heartbeat treats the backslash as a script name: `+
				`make the backslash the last character of the line`)
		}
		for text := range strings.FieldsSeq(body) {
			open = append(open, word{at, text})
		}
		if !continues && len(open) > 0 {
			groups, open = append(groups, open), nil
		}
	}
	return groups
}

func (c *converter) convertServices(failback bool, pings []plan.Location) {
	text, ok := c.read(resourcesFile)
	firsts, used := map[string]int{}, map[string]int{}
	for _, words := range c.splitLogicalLines(text) {
		at, home := words[0].at, strings.ToLower(words[0].text)
		if len(c.Nodes) > 0 && !slices.Contains(c.Names(), home) {
			c.Errorf(at, "bad nodename %q%s: each line must begin with a node listed in ha.cf",
				words[0].text, nearest.Aside(home, c.Names()))
			continue
		}
		if len(words) == 1 {
			c.Warnf(at, "the line for node %s lists no resources", home)
			continue
		}
		if line, twice := firsts[words[1].text]; twice {
			c.Errorf(at, "%s is also the first resource on line %d: join the two lines, or begin each line with a different resource",
				words[1].text, line)
			continue
		}
		firsts[words[1].text] = at.Line
		s := &plan.Service{Why: at.String() + ": the resources start from left to right and stop in reverse order"}
		for _, w := range words[1:] {
			r := c.resource(w)
			if line, twice := used[w.text]; twice && r.Type != "MailTo" && r.Type != "Delay" {
				c.Warnf(w.at, "%s is also listed on line %d, "+
					"so the two services will stop each other's instance of the resource: list the resource once, "+
					"or make it a clone", w.text, line)
			}
			used[w.text] = w.at.Line
			s.Members = append(s.Members, r)
		}
		s.ID = c.ID("group", s.Members[0].ID)
		addPlacement(s, home, failback)
		s.Locations = append(s.Locations, pings...)
		c.Services = append(c.Services, s)
	}
	if at := (plan.Place{File: resourcesFile}); len(c.Services) > 0 {
		c.Notef(at, "resources are now monitored and restarted, which heartbeat did not do; "+
			"start and stop operations time out after %v", timeout)
	} else if ok && !c.Refused() {
		c.Warnf(at, "the file lists no resources, so the cluster will run no services")
	}
}
