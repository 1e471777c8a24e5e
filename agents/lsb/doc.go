// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lsb runs init scripts as resource agents. It calls /etc/init.d/NAME with start,
// stop or status and translates the exit code to an OCF code. The scripts receive no
// parameters.
package lsb
