// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cli/convert/plan"
)

// A word is one field of haresources: a service's preferred node or a resource.
type word struct {
	at   plan.Place
	text string
}

// groups returns the words of each logical line. Comments are removed before continuation lines are
// joined.
func (c *converter) groups(text []string) [][]word {
	var groups [][]word
	var open []word
	for i, line := range append(text, "") {
		at := plan.Place{File: resourcesFile, Line: i + 1}
		line, _, _ = strings.Cut(line, "#")
		body, continues := strings.CutSuffix(strings.TrimSpace(line), `\`)
		if continues && !strings.HasSuffix(line, `\`) {
			c.Errorf(at, `a blank follows the backslash, so heartbeat takes \ for a script: make it the last character of the line`)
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

func (c *converter) services(failback bool, pings []plan.Location) {
	text, ok := c.read(resourcesFile)
	firsts, used := map[string]int{}, map[string]int{}
	for _, words := range c.groups(text) {
		at, home := words[0].at, strings.ToLower(words[0].text)
		if len(c.Nodes) > 0 && !slices.Contains(c.Names(), home) {
			c.Errorf(at, "bad nodename %q%s: each line must begin with a node listed in ha.cf", words[0].text, plan.Meant(home, c.Names()))
			continue
		}
		if len(words) == 1 {
			c.Warnf(at, "the line of %s has no resources", home)
			continue
		}
		if line, twice := firsts[words[1].text]; twice {
			c.Errorf(at, "%s is the first resource of line %d too: join the lines, or begin each with a resource of its own", words[1].text, line)
			continue
		}
		firsts[words[1].text] = at.Line
		s := &plan.Service{Why: at.String() + ": started from left to right, stopped in reverse"}
		for _, w := range words[1:] {
			r := c.resource(w)
			if line, twice := used[w.text]; twice && r.Type != "MailTo" && r.Type != "Delay" {
				c.Warnf(w.at, "%s is on line %d too: each service will mistake the other's instance for its own "+
					"and stop it; list it once, or make it a clone", w.text, line)
			}
			used[w.text] = w.at.Line
			s.Members = append(s.Members, r)
		}
		s.ID = c.ID("group", s.Members[0].ID)
		place(s, home, failback)
		s.Locations = append(s.Locations, pings...)
		c.Services = append(c.Services, s)
	}
	if at := (plan.Place{File: resourcesFile}); len(c.Services) > 0 {
		c.Notef(at, "resources are now monitored and restarted, which heartbeat did not do; start and stop operations time out after %v", timeout)
	} else if ok && !c.Refused() {
		c.Warnf(at, "no resources: the cluster will be empty")
	}
}
