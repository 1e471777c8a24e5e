// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package service implements the "service" agent class. It uses the init script with the
// given name if there is one, and a systemd unit otherwise.
package service
