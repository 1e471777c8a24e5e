// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Runner runs the tests for "make test" and "make test-full", and summarizes the results.
//
// Usage, in the module's root directory:
//
//	runner quick            run the quick tier
//	runner full [SUITE...]  run the full tier, or some of its suites
//	runner list [SUITE...]  list the suites, or the tests of some suites
//
// The runner reads the events of "go test -json". It prints one line for each package and the output of each test that
// fails. Its last line counts the tests that passed, failed and were skipped. A test with subtests is counted through
// its subtests.
//
// # Suites
//
// The runner finds the tests by parsing the source files, and assigns each test to the first entry of the table in
// suites.go that matches it. A test that matches no entry belongs to a suite that is named after its directory under
// test/, or else to the suite "unit". A new test therefore needs no entry.
//
// A long suite is divided into shards, such as safety-1 and safety-2, that should each take less than 30 minutes on two
// idle cores. The number of shards grows with the number of tests. A name also selects every suite that extends it
// after a hyphen, so "safety" selects all of those shards.
//
// In the full tier, a test fails if it is skipped or reports no result.
package main
