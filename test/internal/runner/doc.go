// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Runner chooses the tests of a tier and runs them. It leaves the output and the summary to gotestsum.
//
// Usage, in the module's root directory:
//
//	runner quick               run the quick tier
//	runner full [SUITE...]     run the full tier, or the named suites of any tier
//	runner release [SUITE...]  run the release tier, or the named suites of any tier
//	runner list [SUITE...]     list the suites, or the tests of some suites
//
// The runner finds the tests by parsing the source files, and assigns each test to the first entry of the table in
// suites.go that matches it. The last entry matches every test, so a new test needs no entry.
//
// A long suite is divided into shards, such as vms-1 and vms-2. A name also selects every suite that extends it after a
// hyphen, so "vms" selects all of those shards. A suite fails if one of its tests is skipped.
package main
