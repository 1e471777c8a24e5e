// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat converts ha.cf, authkeys and haresources into a [plan.Plan].
//
// It rejects what heartbeat rejected, and reports every way in which the new cluster behaves
// differently. The package is pure: the files and the facts about the machine are passed in an
// [Input].
package heartbeat
