// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package settings formats the option table in package cib/options. It produces the option lists of
// crm_attribute and crm_resource, the metadata of Pacemaker's daemons, a man page and a Markdown
// page. The table is its only source of information.
package settings
