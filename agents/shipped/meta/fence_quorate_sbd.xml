<?xml version="1.0"?>
<resource-agent name="fence_quorate_sbd" shortdesc="Fence agent for mailboxes on shared disks (SBD)">
  <longdesc>
Writes a poison pill to a node's mailbox on the disks listed in SBD_DEVICE, which is read from /etc/default/quorate or else /etc/default/sbd.
Fencing succeeds once the pill has stayed on a majority of the disks for msgwait. The status action sends the node a test message.
  </longdesc>
  <vendor-url></vendor-url>
  <parameters>
    <parameter name="action" unique="0" required="0"><getopt mixed="-o, --action=[action]"/><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
    <parameter name="plug" unique="0" required="0"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node to fence</shortdesc></parameter>
    <parameter name="crashdump" unique="0" required="0"><content type="boolean" default="false"/><shortdesc lang="en">Crash the kernel instead of rebooting</shortdesc></parameter>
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
