#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An alert agent that emails each event to the recipient, except for operations that had
# the expected result. Attributes: email_sender and email_client (a sendmail-compatible
# program).
case ${CRM_alert_kind:?this program must be run by the cluster as an alert agent} in
node) what="$CRM_alert_node: $CRM_alert_desc" ;;
resource) what="$CRM_alert_task of $CRM_alert_rsc on $CRM_alert_node: $CRM_alert_desc" ;;
attribute) what="$CRM_alert_node: $CRM_alert_attribute_name=$CRM_alert_attribute_value" ;;
*) what=$CRM_alert_desc ;;
esac
case $CRM_alert_kind:$CRM_alert_status:$CRM_alert_rc in
resource:0:"$CRM_alert_target_rc" | resource:1:*) exit 0 ;; # status 1 is a canceled monitor
esac
"${email_client:-/usr/sbin/sendmail}" -i -t <<END
From: ${email_sender:-hacluster}
To: ${CRM_alert_recipient:-root}
Subject: [$(uname -n)] $CRM_alert_kind $(printf %s "$what" | tr '\r\n' '  ')

$(env | sed -n 's/^CRM_alert_//p' | sort)
END
