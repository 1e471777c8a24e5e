// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package release checks that this build is compatible with earlier releases.
//
// For each release, testdata has a directory with the state that a node of that release wrote. The state consists
// of the CIB, the ring number and a quorum disk. For every release except the first, the state also includes the
// CIB's change log and the executor's journal. From the third release on, it also includes a backup, and the CIB has
// the rollback record of an unconfirmed commit. The tests open these files with the current code and compare the
// result with the output of the release's own tools. To add a release, see docs/design/testing.md.
//
// [Install] builds a release from the project's Git history. Other tests use it to run that release together with
// the current build.
package release
