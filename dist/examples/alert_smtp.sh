#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An alert agent that mails each event to its recipient, but for operations that end as
# expected. Attributes: email_sender, email_client (a program like sendmail).
case ${CRM_alert_kind:?the cluster calls this program for an alert} in
node) what="$CRM_alert_node: $CRM_alert_desc" ;;
resource) what="$CRM_alert_task of $CRM_alert_rsc on $CRM_alert_node: $CRM_alert_desc" ;;
attribute) what="$CRM_alert_node: $CRM_alert_attribute_name=$CRM_alert_attribute_value" ;;
*) what=$CRM_alert_desc ;;
esac
case $CRM_alert_kind:$CRM_alert_status:$CRM_alert_rc in
resource:0:"$CRM_alert_target_rc" | resource:1:*) exit 0 ;; # 1: a monitor was cancelled
esac
"${email_client:-/usr/sbin/sendmail}" -i -t <<END
From: ${email_sender:-hacluster}
To: ${CRM_alert_recipient:-root}
Subject: [$(uname -n)] $CRM_alert_kind $(printf %s "$what" | tr '\r\n' '  ')

$(env | sed -n 's/^CRM_alert_//p' | sort)
END
