// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package mutants compares the results of our scheduler with those of Pacemaker's crm_simulate.
//
// TestMutatedCIBsMatchPacemaker modifies the states of the conformance corpus at random (see
// package mutate) and runs both programs on them. It downloads the crm_simulate of Pacemaker 3,
// no part of which is included in this project. A state on which the decisions differ for a reason
// in deliberate_test.go is reported, and is left out of the result.
//
//	QUORATE_TEST_TIER=full QUORATE_MUTATIONS=20000 \
//		go test ./test/conformance/mutants -run TestMutatedCIBsMatchPacemaker -v
//
// These environment variables control the test:
//   - QUORATE_FIRST_SEED: the first seed (default 1).
//   - QUORATE_CHANGES: the maximum number of changes to one state (default 4).
//   - QUORATE_ROUNDS: the number of rounds, each of which modifies the state that resulted from the
//     previous one (default 1).
//   - QUORATE_KEEP: a directory in which to save the minimized states that differ, with their
//     diffs.
//   - QUORATE_WORKERS: the number of parallel workers (default 2).
package mutants
