// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package optionlist formats the option table in package cib/options. It produces the option lists of
// crm_attribute and crm_resource, and the metadata of Pacemaker's daemons.
package optionlist
