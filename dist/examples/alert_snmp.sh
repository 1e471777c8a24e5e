#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An alert agent that sends each event as a PACEMAKER-MIB trap to the recipient,
# HOST[:PORT]. It requires snmptrap. Attributes: trap_version (2c or 3), trap_community
# and trap_options (additional arguments for snmptrap).
set -f
mib=.1.3.6.1.4.1.32723
# shellcheck disable=SC2086
exec snmptrap -m '' --noPersistentSave=true -v "${trap_version:-2c}" -c "${trap_community:-public}" $trap_options \
	-- "${CRM_alert_recipient:?the recipient must be a host name}" '' $mib.2.1 \
	$mib.1.1 s "$CRM_alert_node" $mib.1.2 s "${CRM_alert_rsc:-n/a}" $mib.1.3 s "${CRM_alert_task:-n/a}" $mib.1.4 s "${CRM_alert_desc:-n/a}" \
	$mib.1.5 i "${CRM_alert_status:-0}" $mib.1.6 i "${CRM_alert_rc:-0}" $mib.1.7 i "${CRM_alert_target_rc:-0}" \
	$mib.1.8 s "${CRM_alert_attribute_name:-n/a}" $mib.1.9 s "${CRM_alert_attribute_value:-n/a}"
