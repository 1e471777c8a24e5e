// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/qb"
)

// These are the kinds of iteration.
const (
	iterateNames    = 1
	iterateOneGroup = 2
	iterateAll      = 3
)

// maxHandles limits the iterations, and separately the zero-copy buffers, that one connection may have open.
const maxHandles = 128

type groupMember struct {
	group string
	address
}

// groupMembers returns the members of all groups, sorted by group, node and process ID.
func (g *cpgClient) groupMembers(ctx context.Context) ([]groupMember, error) {
	groups, err := g.bus.Groups(ctx)
	var all []groupMember
	for _, group := range groups {
		start := len(all)
		for _, m := range group.Members {
			all = append(all, groupMember{group.Name, address{node: m.ID.Node, pid: m.PID}})
		}
		slices.SortFunc(all[start:], func(a, b groupMember) int { return compareAddresses(a.address, b.address) })
	}
	return all, err
}

func (g *cpgClient) listMembers(ctx context.Context, request, response qb.Message) code {
	name, result := groupName(request, 16)
	if result != ok {
		return result
	}
	all, err := g.groupMembers(ctx)
	var members []address
	for _, m := range all {
		if m.group == name {
			members = append(members, m.address)
		}
	}
	if len(members) > maxListed {
		return errTooBig
	}
	setAddresses(response.Set32(24, uint32(len(members))), 32, members)
	return codeOf(err)
}

func (g *cpgClient) startIteration(ctx context.Context, request, response qb.Message) code {
	if len(g.iterations) >= maxHandles {
		return errNoMemory
	}
	all, err := g.groupMembers(ctx)
	if err != nil {
		return codeOf(err)
	}
	switch request.Uint32(152) {
	case iterateNames:
		for i := range all {
			all[i].address = address{}
		}
		all = slices.Compact(all)
	case iterateOneGroup:
		name, result := groupName(request, 16)
		if result != ok {
			return result
		}
		all = slices.DeleteFunc(all, func(m groupMember) bool { return m.group != name })
	case iterateAll:
	default:
		return errInvalidParam
	}
	g.lastHandle++
	g.iterations[g.lastHandle] = all
	response.Set64(24, g.lastHandle)
	return ok
}

func (g *cpgClient) continueIteration(_ context.Context, request, response qb.Message) code {
	handle := request.Uint64(16)
	rest, isOpen := g.iterations[handle]
	switch {
	case !isOpen:
		return errBadHandle
	case len(rest) == 0:
		return errNoSections
	}
	g.iterations[handle] = rest[1:]
	setGroupName(response, 24, rest[0].group).Set32(160, uint32(rest[0].node)).Set32(164, rest[0].pid)
	return ok
}

func (g *cpgClient) endIteration(_ context.Context, request, _ qb.Message) code {
	if _, isOpen := g.iterations[request.Uint64(16)]; !isOpen {
		return errBadHandle
	}
	delete(g.iterations, request.Uint64(16))
	return ok
}
