// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package alerttool implements "quorate alert test", which runs the configured alert agents with a made-up event and
// reports how each of them ended. It builds the calls with the controller's code and runs them with the executor's, so
// that a test fails for the same reasons as a real alert.
package alerttool
