<?xml version="1.0"?>
<resource-agent name="fence_quorate_sbd" shortdesc="Fence agent for mailboxes on shared disks (SBD)">
  <longdesc>
Puts a poison pill into a node's mailbox on the disks that SBD_DEVICE names, in /etc/default/quorate or else in /etc/default/sbd,
and succeeds once it has lain on a majority of them for msgwait. Status has the node answer a test message.
  </longdesc>
  <vendor-url></vendor-url>
  <parameters>
    <parameter name="action" unique="0" required="0"><getopt mixed="-o, --action=[action]"/><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
    <parameter name="plug" unique="0" required="0"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">The node</shortdesc></parameter>
    <parameter name="crashdump" unique="0" required="0"><content type="boolean" default="false"/><shortdesc lang="en">Have the kernel crash instead of a reboot</shortdesc></parameter>
  </parameters>
  <actions>
    <action name="on"/>
    <action name="off"/>
    <action name="reboot"/>
    <action name="status"/>
    <action name="list"/>
    <action name="monitor"/>
    <action name="metadata"/>
    <action name="validate-all"/>
  </actions>
</resource-agent>
