// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package settings formats the option table of cib/options for users and programs: as the lists
// that crm_attribute and crm_resource print, as the metadata of Pacemaker's daemons, as a manual
// page, and as a page of the documentation. All its information comes from that table.
package settings
