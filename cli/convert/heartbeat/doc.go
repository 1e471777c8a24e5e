// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat converts ha.cf, authkeys and haresources into a [plan.Plan].
//
// It refuses what heartbeat refused, and names each thing that the new cluster does
// differently. The package is pure: files and facts about the machine come in an [Input].
package heartbeat
