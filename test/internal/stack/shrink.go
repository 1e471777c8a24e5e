// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "slices"

// Shrink reduces s to a minimal scenario that fails with the same signature. It removes lines and arguments one at a
// time, as long as the scenario still fails. It always keeps the "cluster" line, and the arguments that name the target
// of each step.
func Shrink(s Scenario, signature string) Scenario {
	return shrink(s, func(candidate Scenario) bool {
		f := Run(candidate, nil)
		return f != nil && f.Signature() == signature
	})
}

func shrink(s Scenario, fails func(Scenario) bool) Scenario {
	for {
		before := s.String()
		s = dropArguments(dropLines(s, fails), fails)
		if s.String() == before {
			return s
		}
	}
}

func dropLines(s Scenario, fails func(Scenario) bool) Scenario {
	for i := range slices.Backward(s) {
		if s[i].Verb == "cluster" {
			continue
		}
		if shorter := slices.Delete(slices.Clone(s), i, i+1); fails(shorter) {
			s = shorter
		}
	}
	return s
}

func dropArguments(s Scenario, fails func(Scenario) bool) Scenario {
	for i := range s {
		for j := range slices.Backward(s[i].Args) {
			// Keep the arguments that identify the target of a step, because the step is easier to read with them.
			if slices.Contains([]string{"name", "node", "daemon", "action", "check", "faults", "saboteur"}, s[i].Args[j].Name) {
				continue
			}
			simpler := slices.Clone(s)
			simpler[i].Args = slices.Delete(slices.Clone(s[i].Args), j, j+1)
			if fails(simpler) {
				s = simpler
			}
		}
	}
	return s
}
