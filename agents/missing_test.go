// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agents_test

import (
	"context"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/agents/lsb"
	"github.com/quorate/quorate/agents/ocf"
)

// This test checks the results of a probe and a stop for an agent that does not exist. The probe must report "not
// installed" or "not running". The stop must report "not installed" or success. Both rules apply regardless of the
// resource's configuration. An execution error would cause the node to be fenced.
func TestProbeAndStopOfMissingAgentNeverFail(t *testing.T) {
	none := t.TempDir()
	classes := map[string]interface {
		Run(ctx context.Context, req agents.Request) agents.Result
	}{
		"ocf":     ocf.New(ocf.Config{Dirs: []string{none}}),
		"lsb":     lsb.New(lsb.Config{Dir: none}),
		"stonith": fence.New(fence.Config{Dirs: []string{none}, State: none}),
	}
	acceptable := map[string][]agents.ExitCode{
		"monitor": {agents.NotInstalled, agents.NotRunning},
		"stop":    {agents.OK, agents.NotInstalled},
	}
	word := rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"", ".", "..", "../x", "/", `a\x2db`, "a b", "größe", "-x"}))
	rapid.Check(t, func(t *rapid.T) {
		req := agents.Request{
			Provider: word.Draw(t, "provider"), Type: word.Draw(t, "type"), Instance: word.Draw(t, "instance"),
			Params: rapid.MapOf(word, word).Draw(t, "params"),
		}
		for name, class := range classes {
			for action, want := range acceptable {
				req.Action = action
				if r := class.Run(context.Background(), req); !slices.Contains(want, r.Exit) ||
					r.Status != agents.StatusDone && r.Status != agents.StatusNotInstalled {
					t.Errorf("%s of %s: %v, %v: %s", action, name, r.Exit, r.Status, r.Reason)
				}
			}
		}
	})
}
