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

// pageTimeout is what a command of a page may take: some wait for a database.
const pageTimeout = 2 * time.Minute

// typePage types the commands of a page of the manual in their order. Each must succeed and
// print what the comments behind it say; docs/README.md explains them and the prompts.
// swaps are pairs of a word of the page and what is typed for it.
func (c *cluster) typePage(name string, swaps ...string) {
	c.t.Helper()
	page, err := os.ReadFile("../../docs/operations/" + name + ".md")
	if err != nil || len(steps(string(page))) == 0 {
		c.t.Fatalf("%s has no commands: %v", name, err)
	}
	for _, s := range steps(strings.NewReplacer(swaps...).Replace(string(page))) {
		user, nodes := c.prompt(s.who)
		for _, n := range nodes {
			check := func() error { return c.typeStep(n, user, s.line) }
			if soon := remarks(s.line, "soon shows:"); len(soon) > 0 {
				c.t.Logf("%s: %q after %.1f s", name, soon[0], lab.Until(c.t, pageTimeout, name, check).Seconds())
			} else if err := check(); err != nil {
				c.t.Fatalf("%s: %v", name, err)
			}
		}
		for _, deed := range remarks(s.line, "now") {
			c.byHand(deed)
		}
	}
}

func (c *cluster) prompt(who string) (user string, nodes []*lab.Node) {
	switch user, where, _ := strings.Cut(who, "@"); where {
	case "":
		return user, []*lab.Node{c.other()}
	case "all":
		return user, c.members()
	default:
		return user, []*lab.Node{c.ByName(where)}
	}
}

func (c *cluster) typeStep(n *lab.Node, user, line string) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), pageTimeout)
	defer cancel()
	argv := []string{"/bin/sh", "-c", line}
	if user != "root" {
		argv = append([]string{"runuser", "-u", user, "--"}, argv...)
	}
	r := n.Exec(ctx, argv...)
	for _, want := range append(remarks(line, "shows:"), remarks(line, "soon shows:")...) {
		if !strings.Contains(r.Stdout, want) {
			return fmt.Errorf("no %q from %v", want, r)
		}
	}
	if r.Code == 0 && strings.Contains(r.Stderr, "WARNING") {
		c.t.Log(r)
	}
	return r.Err()
}

// remarks returns the rest of each comment that begins with some words.
func remarks(text, words string) []string {
	var list []string
	for line := range strings.Lines(text) {
		if _, rest, ok := strings.Cut(line, "# "+words+" "); ok {
			list = append(list, strings.TrimSpace(rest))
		}
	}
	return list
}

// byHand does what a page has its reader do to a machine.
func (c *cluster) byHand(deed string) {
	c.t.Helper()
	verb, name, _ := strings.Cut(deed, " of ")
	n := c.ByName(name)
	if name == "the node that has the address" {
		lab.Until(c.t, settleTimeout, name, func() error {
			holders := c.witness.Holders(addressThing)
			if len(holders) != 1 {
				return fmt.Errorf("%v have it", holders)
			}
			n = c.ByName(holders[0])
			return nil
		})
	}
	var err error
	switch {
	case n == nil:
		err = fmt.Errorf("%q names no node", deed)
	case verb == "cut the power":
		n.Kill()
	case verb == "restore the power":
		err = n.Boot(c.t.Context())
	case verb == "cut the network":
		err = n.Silence()
	case verb == "restore the network":
		err = n.Heal()
	default:
		err = fmt.Errorf("the lab cannot %s", deed)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}
