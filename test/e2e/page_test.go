// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// pageTimeout is the time limit for one command from the manual. It is long because some commands wait for a
// database.
const pageTimeout = 2 * time.Minute

// runManualPage runs the commands on a page of the manual, in order. Each command must succeed. If the page has "#
// shows:" comments for a command, the command must also print the text of those comments (see docs/README.md). The
// optional arguments are pairs of old and new strings, which are replaced in the page before it runs.
func (c *cluster) runManualPage(name string, swaps ...string) {
	c.t.Helper()
	page, err := os.ReadFile("../../docs/operations/" + name + ".md")
	if err != nil || len(steps(string(page))) == 0 {
		c.t.Fatalf("%s has no commands: %v", name, err)
	}
	for _, s := range steps(strings.NewReplacer(swaps...).Replace(string(page))) {
		user, nodes := c.prompt(s.who)
		for _, n := range nodes {
			check := func() error { return c.runManualCommand(n, user, s.line) }
			if soon := annotations(s.line, "soon shows:"); len(soon) > 0 {
				c.t.Logf("%s: %q after %.1f s", name, soon[0], lab.Until(c.t, pageTimeout, name, check).Seconds())
			} else if err := check(); err != nil {
				c.t.Fatalf("%s: %v", name, err)
			}
		}
		for _, action := range annotations(s.line, "now") {
			c.doManualStep(action)
		}
	}
}

func (c *cluster) prompt(who string) (user string, nodes []*lab.Node) {
	switch user, where, _ := strings.Cut(who, "@"); where {
	case "":
		return user, []*lab.Node{c.otherNode()}
	case "all":
		return user, c.members()
	default:
		return user, []*lab.Node{c.ByName(where)}
	}
}

func (c *cluster) runManualCommand(n *lab.Node, user, line string) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), pageTimeout)
	defer cancel()
	argv := []string{"/bin/sh", "-c", line}
	if user != "root" {
		argv = append([]string{"runuser", "-u", user, "--"}, argv...)
	}
	r := n.Exec(ctx, argv...)
	for _, want := range append(annotations(line, "shows:"), annotations(line, "soon shows:")...) {
		if !strings.Contains(r.Stdout, want) {
			return fmt.Errorf("the output does not contain %q: %v", want, r)
		}
	}
	if r.Code == 0 && strings.Contains(r.Stderr, "WARNING") {
		c.t.Log(r)
	}
	return r.Err()
}

// annotations extracts the shell comments that start with a marker. For example, with the marker
// "shows:", the comment "# shows: Online" yields "Online".
func annotations(text, words string) []string {
	var list []string
	for line := range strings.Lines(text) {
		if _, rest, ok := strings.Cut(line, "# "+words+" "); ok {
			list = append(list, strings.TrimSpace(rest))
		}
	}
	return list
}

// doManualStep performs a physical action that a page of the manual tells its reader to take, such as "cut the power of
// node1".
func (c *cluster) doManualStep(action string) {
	c.t.Helper()
	verb, name, _ := strings.Cut(action, " of ")
	n := c.ByName(name)
	if name == "the node that has the address" {
		lab.Until(c.t, settleTimeout, name, func() error {
			holders := c.witness.Holders(addressThing)
			if len(holders) != 1 {
				return fmt.Errorf("the address is on %v", holders)
			}
			n = c.ByName(holders[0])
			return nil
		})
	}
	var err error
	switch {
	case n == nil:
		err = fmt.Errorf("step %q does not name a node", action)
	case verb == "cut the power":
		n.Kill()
	case verb == "restore the power":
		err = n.Boot(c.t.Context())
	case verb == "cut the network":
		err = n.Silence()
	case verb == "restore the network":
		err = n.Heal()
	default:
		err = fmt.Errorf("the lab cannot perform the step: %s", action)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}
