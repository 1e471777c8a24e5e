#!/bin/bash
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An OCF agent that logs each action in the directory that all nodes share. Only the
# parameter "service" identifies the service, so a stop without parameters stops nothing.
action=$1 service=${OCF_RESKEY_service:-unnamed}
state=/run/soak-$service

log() {
	printf -v now '%(%T)T.%.3s' -1 "${EPOCHREALTIME#*.}"
	echo "$now $1 $HOSTNAME $service $2" >>/run/lab/events
}

score() {
	if [ "$service" = db ]; then timeout 10 crm_attribute --promotion -l reboot "$@"; fi
}

case $action in
meta-data)
	echo '<resource-agent name="witnessed"><version>1.1</version><parameters>'
	echo '<parameter name="service"><content type="string"/></parameter>'
	echo '<parameter name="revision"><content type="string"/></parameter>'
	echo '</parameters><actions/></resource-agent>'
	exit 0
	;;
monitor)
	if [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ]; then log end probe; fi
	[ -e "$state" ] || exit 7
	[ -s "$state" ] && exit 8
	exit 0
	;;
promote | demote | migrate_to) [ -e "$state" ] || exit 7 ;;
start | stop | migrate_from) ;;
*) exit 3 ;;
esac

log begin "$action"
sleep "0.$((RANDOM % 10))"
case $action in
start | migrate_from | demote) score -v 10; : >"$state" ;;
promote) score -v 20; echo promoted >"$state" ;;
stop | migrate_to) score -D; rm -f "$state" ;;
esac
log end "$action"
