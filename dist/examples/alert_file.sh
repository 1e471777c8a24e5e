#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An alert agent that appends a line for each event to the file that is its recipient.
case ${CRM_alert_kind:?the cluster calls this program for an alert} in
node) what="$CRM_alert_node: $CRM_alert_desc" ;;
resource) what="$CRM_alert_task of $CRM_alert_rsc on $CRM_alert_node: $CRM_alert_desc" ;;
attribute) what="$CRM_alert_node: $CRM_alert_attribute_name=$CRM_alert_attribute_value" ;;
*) what=$CRM_alert_desc ;;
esac
printf '%s %s %s\n' "$CRM_alert_timestamp" "$CRM_alert_kind" "$what" >>"${CRM_alert_recipient:?name a file as the recipient}"
