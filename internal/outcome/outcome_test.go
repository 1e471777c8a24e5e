// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package outcome

import "testing"

func TestNonStandardExitCodesBecomeGenericError(t *testing.T) {
	for code, want := range map[ExitCode]ExitCode{
		OK: OK, NotRunning: NotRunning, FailedPromoted: FailedPromoted, 10: GenericError, 127: GenericError,
		189: GenericError, Degraded: Degraded, DegradedPromoted: DegradedPromoted, 192: GenericError, NoExitCode: GenericError, -1: GenericError,
	} {
		if got := code.Known(); got != want {
			t.Errorf("exit code %d was mapped to %d, want %d", code, got, want)
		}
	}
}

func TestEveryCodeHasDescription(t *testing.T) {
	for code, want := range map[ExitCode]string{
		NotRunning: "not running: Not running", RunningPromoted: "promoted: Promoted", 137: "unknown: Interrupted by signal",
		NoExitCode: "unknown: No exit status available", 42: "unknown: Unknown exit status",
	} {
		if got := code.Word() + ": " + code.String(); got != want {
			t.Errorf("the description of %d is %q, want %q", int(code), got, want)
		}
	}
	for s := Pending; s <= NoSecrets; s++ {
		if s.String() == "UNKNOWN!" {
			t.Errorf("status %d has no description", int(s))
		}
	}
	if s := Undecided.String(); s != "UNKNOWN!" {
		t.Errorf("no status is %q", s)
	}
}
