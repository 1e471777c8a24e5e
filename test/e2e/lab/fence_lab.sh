#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# fence_lab is the lab's fence agent. It sends a power-off request to the lab through a directory that all nodes
# share, and waits for the reply.
action=reboot
plug=
hang=
while IFS= read -r line; do
	case $line in
	action=* | option=*) action=${line#*=} ;;
	port=* | plug=*) plug=${line#*=} ;;
	hang=*) hang=${line#*=} ;;
	nodename=*) [ -n "$plug" ] || plug=${line#*=} ;;
	esac
done

metadata() {
	cat <<'XML'
<?xml version="1.0" ?>
<resource-agent name="fence_lab" shortdesc="power switch of the test lab">
  <longdesc>Asks the test lab to power a node off.</longdesc>
  <parameters>
    <parameter name="action" required="1"><getopt mixed="-o, --action=[action]"/><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
    <parameter name="plug" required="1" obsoletes="port"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node</shortdesc></parameter>
    <parameter name="port" required="1" deprecated="1"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node</shortdesc></parameter>
    <parameter name="hang" required="0"><getopt mixed="--hang"/><content type="boolean"/><shortdesc lang="en">Never answer a request to turn a node off</shortdesc></parameter>
  </parameters>
  <actions>
    <action name="on"/>
    <action name="off"/>
    <action name="reboot"/>
    <action name="status"/>
    <action name="list"/>
    <action name="monitor"/>
    <action name="metadata"/>
  </actions>
</resource-agent>
XML
}

# ask REQUEST returns 0 if the lab granted the request, 1 if it refused, and 2 if it did not reply.
ask() {
	name="$1.$(cat /proc/sys/kernel/random/uuid)"
	: >"/run/lab/$name.new"
	mv "/run/lab/$name.new" "/run/lab/$name.ask"
	tries=0
	while [ "$tries" -lt 6000 ]; do
		if [ -e "/run/lab/$name.yes" ]; then return 0; fi
		if [ -e "/run/lab/$name.no" ]; then return 1; fi
		sleep 0.01
		tries=$((tries + 1))
	done
	return 2
}

case $action in
metadata) metadata ;;
off | reboot)
	if [ -n "$hang" ]; then
		: >"/run/lab/hung.$(cat /proc/sys/kernel/random/uuid)"
		exec sleep 3600
	fi
	ask "off.$plug" && exit 0
	echo "fence_lab: the power switch refused to turn $plug off" >&2
	exit 1
	;;
status)
	ask "status.$plug" || exit 2
	;;
list)
	for f in /run/lab/nodes/*; do echo "${f##*/},"; done
	;;
on | monitor) ;;
*)
	echo "fence_lab: unknown action $action" >&2
	exit 1
	;;
esac
exit 0
