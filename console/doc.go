// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package console documents the web console. All of its code is in subpackages.
//
// Three subpackages do no I/O. Package view turns a CIB into the content of the pages. Package form
// defines and validates forms. Package plan predicts what an action would do.
//
// The other subpackages do I/O:
//   - login checks passwords and connects to the daemons as the user.
//   - feed tracks the cluster's state.
//   - job executes plans.
//   - support creates reports.
//   - peers queries other clusters.
//   - cert manages the certificate.
//   - web serves the pages.
//   - program assembles consoled.
package console
