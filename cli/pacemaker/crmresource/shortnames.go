// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrmd/classes"
)

// ownProvider is the OCF provider under which Quorate's included agents are always available.
const ownProvider = "quorate"

// unambiguousAgents returns the agents that --list-agents shows for a class and provider.
//
// pcs resolves a short name such as IPaddr2 by listing every standard and provider, and refuses the name if it finds
// more than one match, ignoring case. Pacemaker has neither the provider "quorate" nor the class "heartbeat", so these
// two lists omit the names that the other OCF providers have. The omitted agents still work under their full names.
func unambiguousAgents(ctx context.Context, table *classes.Table, class, provider string) ([]string, error) {
	names, err := table.Agents(ctx, class, provider)
	onlyInQuorate := class == "heartbeat" || class == "ocf" && provider == ownProvider
	if err != nil || !onlyInQuorate {
		return names, err
	}
	providers, err := table.Providers(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("cannot list the OCF providers: %w", err)
	}
	for _, other := range providers {
		if other == provider {
			continue
		}
		taken, err := table.Agents(ctx, "ocf", other)
		if err != nil {
			return nil, fmt.Errorf("cannot list the agents of ocf:%s: %w", other, err)
		}
		names = slices.DeleteFunc(names, func(name string) bool {
			return slices.ContainsFunc(taken, func(t string) bool { return strings.EqualFold(t, name) })
		})
	}
	return names, nil
}
