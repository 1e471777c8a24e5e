// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// printNames prints names, one per line. For XML output, it adds them to the given list
// element instead.
func (k *invocation) printNames(list *etree.Element, item string, names []string) {
	if k.o.as != "xml" {
		for _, n := range names {
			k.io.Printf("%s\n", n)
		}
		return
	}
	for _, n := range names {
		document.Add(list, item).SetText(n)
	}
	k.body = []*etree.Element{list}
}

// plainList returns a generic <list> element, for lists that have no dedicated XML
// element.
func plainList(name string, names []string) *etree.Element {
	return document.New("list", "name", name, "count", strconv.Itoa(len(names)))
}

// listStandards lists the supported agent standards.
func (k *invocation) listStandards() error {
	names := slices.Sorted(slices.Values(classes.Local(k.io.Paths).Names(k.ctx)))
	k.printNames(plainList("standards", names), "item", names)
	return nil
}

// listProviders lists the OCF providers of one agent or of all agents.
func (k *invocation) listProviders() error {
	names, err := classes.Local(k.io.Paths).Providers(k.ctx, k.o.arg)
	if err != nil {
		return exit.Errorf(exit.Error, "crm_resource: %w", err)
	}
	if len(names) == 0 && k.o.arg != "" {
		return exit.Errorf(exit.NoSuch, "No OCF providers found for %s", k.o.arg)
	}
	list := document.New("providers", "standard", "ocf")
	if k.o.arg != "" {
		list = document.New("providers", "for", k.o.arg)
	}
	k.printNames(list, "provider", names)
	return nil
}

// listAgents implements --list-agents, whose argument is CLASS or CLASS:PROVIDER.
func (k *invocation) listAgents() error {
	class, provider, _ := strings.Cut(k.o.arg, ":")
	names, err := unambiguousAgents(k.ctx, classes.Local(k.io.Paths), class, provider)
	if errors.Is(err, lrmd.ErrNoAgent) {
		return noAgents(class, provider)
	}
	if err != nil {
		return exit.Errorf(exit.Error, "crm_resource: %w", err)
	}
	if len(names) == 0 {
		return noAgents(class, provider)
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	list := document.New("agents", "standard", class)
	if provider != "" {
		document.Set(list, "provider", provider)
	}
	k.printNames(list, "agent", slices.Compact(names))
	return nil
}

func noAgents(class, provider string) error {
	what := "'" + class + "'"
	if provider != "" {
		what += " and provider '" + provider + "'"
	}
	return exit.Errorf(exit.Error, "crm_resource: No agents found for standard %s\nError performing operation: %s", what, exit.Error)
}

// showMetadata shows an agent's metadata.
func (k *invocation) showMetadata() error {
	class, provider, typ, ok := splitSpec(k.o.arg)
	if !ok {
		return exit.Errorf(exit.NoSuch,
			"crm_resource: '%s' is not a valid agent specification\nError performing operation: %s", k.o.arg, exit.NoSuch)
	}
	text, err := classes.Local(k.io.Paths).Metadata(k.ctx, lrmd.Agent{Class: class, Provider: provider, Type: typ})
	if err == nil && k.o.as == "xml" {
		e := document.New("metadata")
		e.SetCData(text)
		k.body = []*etree.Element{e}
		return nil
	}
	if err == nil {
		k.io.Printf("%s\n", strings.TrimRight(text, "\n"))
		return nil
	}
	return &exit.ErrorCode{Code: exit.NoSuch, Err: err, Msg: fmt.Sprintf(
		"crm_resource: Metadata query for %s failed: No such device or address\nError performing operation: %s", k.o.arg, exit.NoSuch)}
}

// splitSpec splits class:provider:type or class:type into its parts.
func splitSpec(spec string) (class, provider, typ string, ok bool) {
	words := strings.Split(spec, ":")
	switch {
	case len(words) == 3:
		return words[0], words[1], words[2], true
	case len(words) == 2 && words[0] == "ocf":
		return "ocf", "heartbeat", words[1], true
	case len(words) == 2:
		return words[0], "", words[1], true
	}
	return "", "", "", false
}
