// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package keeper implements records.Records on a node. It sends requests to other nodes through a dedicated
// process group. Every member of the group answers every request, so the sender knows when it has received all
// answers.
package keeper
