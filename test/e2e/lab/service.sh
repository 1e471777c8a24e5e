#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:lab:service is a promotable test agent. It logs every action except monitor to its own journal file. Its
# state is a file in /run, so removing that file or a power loss stops the service. If a file with the same name
# and the suffix .stuck exists, the stop action fails.
state=/run/lab-${OCF_RESOURCE_INSTANCE%%:*}
journal=/var/log/lab-${OCF_RESOURCE_INSTANCE%%:*}

metadata() {
	cat <<'XML'
<?xml version="1.0"?>
<resource-agent name="service" version="1">
  <version>1.1</version>
  <longdesc lang="en">A service of the test lab.</longdesc>
  <shortdesc lang="en">test service</shortdesc>
  <parameters>
    <parameter name="gate"><longdesc lang="en">A start waits until this file exists.</longdesc><shortdesc lang="en">gate</shortdesc><content type="string"/></parameter>
    <parameter name="ip"><longdesc lang="en">An address that a start, which takes 0.1 s, adds to eth0.</longdesc><shortdesc lang="en">address</shortdesc><content type="string"/></parameter>
  </parameters>
  <actions>
    <action name="start" timeout="120s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/>
    <action name="promote" timeout="20s"/><action name="demote" timeout="20s"/><action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
XML
}

become() { # become ROLE SCORE
	echo "$1" >"$state"
	if [ -n "$OCF_RESKEY_CRM_meta_clone" ]; then crm_attribute --promotion -l reboot -v "$2" >/dev/null 2>&1; fi
}

case $1 in
meta-data) metadata; exit 0 ;;
monitor) ;;
*) echo "$1" >>"$journal" ;;
esac
case $1 in
start)
	while [ -n "$OCF_RESKEY_gate" ] && [ ! -e "$OCF_RESKEY_gate" ]; do sleep 0.1; done
	if [ -n "$OCF_RESKEY_ip" ]; then
		sleep 0.1
		ip addr add "$OCF_RESKEY_ip/32" dev eth0 || exit 1
		echo started >"$state"
	else
		become unpromoted 5
	fi
	;;
promote) become promoted 10 ;;
demote) become unpromoted 5 ;;
stop)
	if [ -e "$state.stuck" ]; then
		echo "ocf-exit-reason:the file $state.stuck is there" >&2
		exit 1
	fi
	if [ -n "$OCF_RESKEY_ip" ]; then ip addr del "$OCF_RESKEY_ip/32" dev eth0 2>/dev/null; fi
	rm -f "$state"
	;;
monitor)
	case $(cat "$state" 2>/dev/null) in
	promoted) become promoted 10; exit 8 ;;
	unpromoted) become unpromoted 5; exit 0 ;;
	started) exit 0 ;;
	esac
	exit 7
	;;
*) exit 3 ;;
esac
