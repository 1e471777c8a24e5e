// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmticket implements crm_ticket, which shows, grants and revokes the tickets of
// one site in a multi-site cluster. Ticket managers such as booth call it. A ticket is
// stored as a ticket_state element in the status section. A ticket that appears only in
// constraints counts as existing but not granted.
package crmticket
