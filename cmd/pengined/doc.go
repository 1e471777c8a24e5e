// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command pengined is the policy engine (scheduler) daemon. It computes the cluster's
// next actions for the controller, and saves each input so that the decision can be
// replayed.
package main
