// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"time"

	"github.com/quorate/quorate/cli/adopt/internal/handover"
)

// A State is the state of a cluster according to its CIB.
type State struct {
	Text        string // the CIB as XML
	Maintenance bool

	state *handover.State
}

// Read validates a CIB and runs the scheduler on it.
func Read(text string, now time.Time) (*State, error) {
	s, err := handover.Read(text, now)
	if err != nil {
		return nil, err
	}
	return &State{Text: s.Text, Maintenance: s.Maintenance, state: s}, nil
}

// Schema returns the name of the document's schema.
func (s *State) Schema() string { return s.state.Schema() }

// Absent returns those of the nodes that are offline, pending, unclean or unknown to the CIB.
func (s *State) Absent(nodes []string) []string { return s.state.Absent(nodes) }

// Actions lists what the cluster would do if maintenance mode were off. It omits actions on fence devices.
func (s *State) Actions() []string { return s.state.Actions() }

// Agents maps each agent to the nodes on which a resource with that agent is active.
func (s *State) Agents() map[string][]string { return s.state.Agents() }

// Obstacles lists the problems that prevent a migration by a caller that only sets maintenance mode and runs the
// commands of [State.Restore]. These include watchdog fencing and granted tickets that expire.
func (s *State) Obstacles() []string {
	out := append(s.state.Obstacles(), s.state.TicketObstacles(nil)...)
	if s.state.TrustsWatchdogs() {
		out = append(out, "stonith-watchdog-timeout could reset a node and interrupt its services "+
			"while the node waits for the others to join: set the option to 0 during the migration")
	}
	return out
}

// Remarks lists the settings that Quorate does not honor.
func (s *State) Remarks() []string { return s.state.Remarks() }

// Restore returns commands that copy tickets and transient node attributes from an earlier cluster status. The
// commands do not overwrite a value that the current status already has, and do not grant a ticket that expires.
func (s *State) Restore(earlier *State) [][]string {
	return append(s.state.RestoreAttributes(earlier.state), s.state.RestoreTickets(earlier.state)...)
}
