// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"

	"github.com/quorate/quorate/agents/metadata"
)

// Metadata is the part of an agent's metadata that is needed to build records.
type Metadata struct {
	// Reloads is true if the agent can apply some parameter changes without a restart.
	// Restart lists the parameters that do need a restart.
	Reloads bool
	Restart []string
	// Private names the parameters whose values are secret.
	Private []string
}

// ParseMetadata extracts a [Metadata] from an agent's metadata XML.
func ParseMetadata(text string) (Metadata, error) {
	a, err := metadata.Parse([]byte(text))
	if err != nil {
		return Metadata{}, fmt.Errorf("read agent metadata: %w", err)
	}
	// Before OCF 1.1, the action was called reload, and the parameters that needed a
	// restart were marked as unique.
	agent, legacy := a.Supports("reload-agent"), a.Supports("reload") && !a.Modern()
	m := Metadata{Reloads: agent || legacy}
	for _, p := range a.Parameters {
		if agent && !p.Reloadable || !agent && legacy && p.Unique {
			m.Restart = append(m.Restart, p.Name)
		}
		if p.Private {
			m.Private = append(m.Private, p.Name)
		}
	}
	return m, nil
}
