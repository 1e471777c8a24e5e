// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/value"
)

// newValidator returns a validation function that accepts a value if the given predicate returns true. The first
// argument describes the valid values, and is used in the error message. For example, "a whole number" yields the
// message "This must be a whole number."
func newValidator(what string, ok func(string) bool) func(string) error {
	return func(v string) error {
		if ok(v) || v == secret.Placeholder {
			return nil
		}
		return fmt.Errorf("This must be %s.", what)
	}
}

func parses[T any](parse func(string) (T, bool)) func(string) bool {
	return func(v string) bool { _, ok := parse(v); return ok }
}

var typeWords = map[options.Type]string{
	options.Boolean: "true or false", options.Duration: "a duration such as 30s or 5min", options.Timeout: "a duration such as 30s or 5min",
	options.Integer: "a whole number in the option's range", options.Score: "a number, INFINITY or -INFINITY",
	options.Percentage: "a percentage such as 80%", options.Port: "a port number", options.Select: "one of the listed values",
}

func optionField(prefix string, o *options.Option) *Field {
	f := &Field{
		Name:    prefix + o.Name,
		Label:   o.Name,
		Help:    o.Text,
		Default: o.Default,
		check:   newValidator(cmp.Or(typeWords[o.Type], "a valid value"), o.Valid),
	}
	switch o.Type {
	case options.Boolean:
		f.Choices = []string{"", "true", "false"}
	case options.Select:
		f.Choices = append([]string{""}, o.Values...)
	}
	if o.Idle != "" {
		f.Help += ". This option has no effect: " + o.Idle
	}
	return f
}

func parameterField(agent string, p metadata.Parameter) *Field {
	f := &Field{
		Name: "p:" + p.Name, Label: p.Name, Help: strings.TrimSpace(cmp.Or(p.Long, p.Short)), Default: p.Default,
		Required: p.Required && p.Default == "" && !p.Deprecated,
		// Treat private parameters as secrets, except for the parameter "user". Agents mark "user" as private only
		// to exclude it from operation digests.
		Secret: p.Private && p.Name != "user",
	}
	switch p.Type {
	case "integer":
		f.check = newValidator("a whole number", parses(value.Int))
	case "boolean":
		f.check = newValidator("true or false", parses(value.Bool))
	}
	if check := addressValidator(p.Name); check != nil && strings.Contains(agent, ":IPaddr") {
		f.check = check
	}
	return f
}

// addressValidator returns the validation function for a parameter of the IP address agents.
// The agents' metadata is of no help here, because it declares every parameter as a
// string.
func addressValidator(name string) func(string) error {
	switch name {
	case "ip":
		return newValidator("an IP address without a prefix length, such as 192.0.2.10", func(v string) bool {
			_, err := netip.ParseAddr(v)
			return err == nil
		})
	case "cidr_netmask":
		return newValidator("a prefix length such as 24", func(v string) bool {
			n, err := strconv.Atoi(v)
			mask, _ := netip.ParseAddr(v)
			return err == nil && n > 0 && n <= 128 || mask.Is4()
		})
	case "nic":
		return newValidator("a network interface name, such as eth0", func(v string) bool {
			return len(v) < 16 && !strings.ContainsAny(v, " /")
		})
	}
	return nil
}

func (f *Form) checkID(id string) error {
	switch {
	case !schema.NCName(id):
		return errors.New("A name must begin with a letter and contain only letters, digits, '.', '-' and '_'.")
	case document.ByID(f.root, "", id) != nil:
		return errors.New("This name is already in use.")
	}
	return nil
}
