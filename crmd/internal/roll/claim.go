// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import "github.com/quorate/quorate/lrmd/hold"

// A Grant is a claim that has been granted to a machine for which this member speaks.
type Grant struct {
	Permit hold.Permit

	claim   Claim
	account *account
	table   *table
	// awaits is the position that all members must have stored before the permit may be used, or 0.
	awaits hold.Position
}

// Check returns nil if the table has room for a claim now. The DC uses it to hold an order back. The claim also needs all
// remote nodes to be accounted for. Only the DC checks that, because the list of those nodes comes from the configuration.
func (m *Member) Check(c Claim) error {
	if m.table == nil {
		return ErrNotOpen
	}
	return m.table.check(c)
}

// Claim handles a claim from the group. Every member must call it for every claim. The result is nil for both values if the
// claim is granted and another member speaks for its machine. The caller must use a grant or pass it to [Member.Decline].
func (m *Member) Claim(from Machine, c Claim) (*Grant, error) {
	if m.table == nil {
		return nil, ErrNotOpen
	}
	if err := m.table.claim(from, c); err != nil {
		return nil, err
	}
	g := &Grant{claim: c, account: m.accounts[c.Machine], table: m.table}
	for _, remote := range c.remotes() {
		g.awaits, m.unstored = m.table.position, m.table.position
		m.outdateJobs(func(j *Job) bool { return j.target == remote })
	}
	m.proceed()
	switch {
	case c.Machine != m.self && m.table.links[c.Machine].holder != m.self:
		return nil, nil //nolint:nilnil // The claim concerns another member.
	case g.account == nil || !g.account.isReported:
		// The table keeps the hold until the next report for the machine.
		return nil, ErrAbsent
	}
	g.Permit = g.account.issue(c.Hold.Resource, c.Hold)
	if m.isSpoiled && !c.IgnoresAbsent {
		m.Decline(g)
		return nil, ErrNotOpen
	}
	return g, nil
}

// IsUsable reports whether a grant's permit may be passed to the executor now. After an error, it never will be.
func (m *Member) IsUsable(g *Grant) (bool, error) {
	if m.table != g.table || m.isLeaving || m.isSpoiled && !g.claim.IgnoresAbsent {
		return false, ErrNotOpen
	}
	return m.table.isStored(g.awaits), nil
}

// Decline releases a grant whose permit has not been passed to the executor.
func (m *Member) Decline(g *Grant) {
	resource := g.claim.Hold.Resource
	if m.accounts[g.claim.Machine] == g.account {
		m.change(g.claim.Machine, resource, func() {
			g.account.dropPermits(resource, func(p permit) bool { return p.position == g.Permit.Position })
		})
	}
}
