// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// edited creates a new Config from c's edited configuration, runs the given commands on the
// new Config, and returns it. Semicolons separate the commands.
func edited(t *testing.T, c *Config, commands string) *Config {
	t.Helper()
	c = New(document.Clone(c.root), nil)
	for command := range strings.SplitSeq(commands, ";") {
		if err := runCommands(c, command); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	return c
}

func TestLoadWarnsIfAnotherSetOverridesResourceDefault(t *testing.T) {
	for name, load := range map[string]func(*Config) error{
		"update": func(c *Config) error { return c.Update(mustRead(t, c, "rsc_defaults first: k=new")) },
		"push": func(c *Config) error {
			return c.Push(mustRead(t, c, "rsc_defaults first: k=new\nrsc_defaults second: k=old"), false)
		},
	} {
		c := edited(t, begin(t), "rsc_defaults first: a=b;rsc_defaults second: k=old")
		c.Notes()
		if err := load(c); err != nil {
			t.Fatal(err)
		}
		if notes := fmt.Sprint(c.Notes()); !strings.Contains(notes, "the set second takes precedence") {
			t.Errorf("%s: got the notes %s", name, notes)
		}
	}
}

func TestSetCommandOnAGroupReportsWhichMemberItChanged(t *testing.T) {
	c := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b meta target-role=Started;group g a b;set g.target-role Stopped")
	if notes := fmt.Sprint(c.Notes()); !strings.Contains(notes, "only for its member b") {
		t.Errorf("got the notes %s", notes)
	}
}
