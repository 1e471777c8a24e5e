// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package initcluster implements quorate init, which asks for the settings of a new cluster and then
// runs crm cluster init.
package initcluster
