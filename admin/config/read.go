// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
)

// ReadText parses objects written in the crm language. The error lists every problem with its line number. After a
// successful call, the caller must show [Config.Warnings] to the user.
func (c *Config) ReadText(r io.Reader) ([]grammar.Object, error) {
	ctx := c.Context()
	var out []grammar.Object
	var wrong []error
	c.warnings, c.lines = nil, map[[2]string]int{}
	for cmd, err := range words.Commands(r) {
		if err != nil {
			return nil, err
		}
		o, err := parseCommand(ctx, cmd)
		if err != nil {
			wrong = append(wrong, err)
			continue
		}
		// An object that is loaded again without a change draws no warnings, because its text is what "save" writes.
		if len(cmd.Findings) > 0 && (o.Element == nil || !c.has(o)) {
			for _, f := range cmd.Findings {
				c.warnings = append(c.warnings, f.Error())
			}
		}
		if o.Element == nil {
			continue
		}
		if name := document.Get(o.Element, "uname"); name != "" && !slices.Contains(ctx.Nodes, name) {
			ctx.Nodes = append(ctx.Nodes, name) // so that a fencing topology later in the text includes this node
		}
		for _, defined := range append(resourcesIn(o.Element), o) {
			if defined.Element.Tag != grammar.Member {
				c.lines[identity(defined)] = cmd.Line
			}
		}
		out = append(out, o)
	}
	return out, errors.Join(wrong...)
}

// parseCommand parses one command of a text. The result is empty if the command has no text. An error includes the
// command's findings, because they usually are its cause.
func parseCommand(ctx *grammar.Context, cmd words.Command) (o grammar.Object, err error) {
	if err := cmd.Err(); err != nil || cmd.Text == "" {
		return o, err
	}
	list, err := grammar.Split(cmd.Text)
	if err == nil {
		o, err = grammar.Parse(ctx, list)
	}
	if err != nil {
		var wrong []error
		for _, f := range cmd.Findings {
			wrong = append(wrong, f)
		}
		return o, errors.Join(append(wrong, fmt.Errorf("%d: %w", cmd.Line, err))...)
	}
	for i, text := range cmd.Comments {
		o.Element.InsertChildAt(i, newComment(text))
	}
	return o, nil
}

// Warnings returns and clears the warnings about the text that [Config.ReadText] has read last.
func (c *Config) Warnings() []string {
	warnings := c.warnings
	c.warnings = nil
	return warnings
}

// LineOf returns the number of the line that defined an object in the text that [Config.ReadText] has read last. It
// returns 0 if that text did not define the object.
func (c *Config) LineOf(id string) int {
	if o, ok := c.Find(id); ok {
		return c.lines[identity(o)]
	}
	return 0
}

// atLine prefixes an error about an object with the number of the line that defined the object, if that is known.
func (c *Config) atLine(o grammar.Object, err error) error {
	if err == nil || c.lines[identity(o)] == 0 {
		return err
	}
	return fmt.Errorf("%d: %w", c.lines[identity(o)], err)
}

// newComment turns a comment line into an XML comment. XML does not allow a comment to contain control characters or
// "--", or to end with "-", so newComment inserts escapes and spaces where necessary.
func newComment(text string) *etree.Comment {
	text = quote.Line(text)
	for strings.Contains(text, "--") {
		text = strings.ReplaceAll(text, "--", "- -")
	}
	if strings.HasSuffix(text, "-") {
		text += " "
	}
	return etree.NewComment(text)
}

// ReadXML reads the objects of a document.
func ReadXML(r io.Reader) ([]grammar.Object, error) {
	text, err := io.ReadAll(io.LimitReader(r, int64(document.DefaultLimits().Size)+1))
	if err != nil {
		return nil, err
	}
	root, err := grammar.ParseXML(text)
	if err != nil {
		return nil, err
	}
	if root.Tag != "cib" || document.Child(root, "configuration") == nil {
		return nil, fmt.Errorf("syntax: expected a cib element that contains a configuration, found %s", root.Tag)
	}
	return slices.DeleteFunc(View(root).Objects(), func(o grammar.Object) bool { // nested resources are part of their parents
		return grammar.IsResource(o.Element) && o.Element.Parent().Tag != "resources"
	}), nil
}
