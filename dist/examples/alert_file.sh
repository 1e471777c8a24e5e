#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An alert agent that appends one line per event to a file. The recipient is the file's
# path.
case ${CRM_alert_kind:?this program must be run by the cluster as an alert agent} in
node) what="$CRM_alert_node: $CRM_alert_desc" ;;
resource) what="$CRM_alert_task of $CRM_alert_rsc on $CRM_alert_node: $CRM_alert_desc" ;;
attribute) what="$CRM_alert_node: $CRM_alert_attribute_name=$CRM_alert_attribute_value" ;;
*) what=$CRM_alert_desc ;;
esac
printf '%s %s %s\n' "$CRM_alert_timestamp" "$CRM_alert_kind" "$what" >>"${CRM_alert_recipient:?the recipient must be a file name}"
