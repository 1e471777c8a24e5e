<?xml version="1.0"?>
<resource-agent name="fence_watchdog" shortdesc="Limits watchdog fencing to certain nodes">
  <longdesc>
With the cluster option stonith-watchdog-timeout, every node arms its watchdog and counts as fenced some time after it is lost.
A device of this type limits that to the nodes in its pcmk_host_list. The cluster does the fencing itself; this agent never resets a node.
  </longdesc>
  <vendor-url></vendor-url>
  <parameters>
    <parameter name="action" unique="0" required="0"><getopt mixed="-o, --action=[action]"/><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
    <parameter name="plug" unique="0" required="0"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node to fence</shortdesc></parameter>
    <parameter name="nodename" unique="0" required="0"><getopt mixed="-N, --nodename=[name]"/><content type="string"/><shortdesc lang="en">Node to fence if plug is not set</shortdesc></parameter>
  </parameters>
  <actions>
    <action name="off"/>
    <action name="reboot"/>
    <action name="list"/>
    <action name="monitor"/>
    <action name="metadata"/>
    <action name="validate-all"/>
  </actions>
</resource-agent>
