<?xml version="1.0"?>
<resource-agent name="fence_quorate_lab" shortdesc="Fence agent for test labs">
  <longdesc>
Asks the fencing service of a test lab to switch a node off or on, or to report its power state. The service uses HTTP on ip:ipport.
POST /off?node=NAME, POST /on?node=NAME and POST /reboot?node=NAME return 200 once the action is complete and confirmed; after off,
nothing may still run on the node. GET /status?node=NAME returns 200 with the text "on" or "off". GET /list returns 200 with one node
name per line. Any other status is a failure, with the reason in the body: 404 for an unknown node, and 500 for a failed action.
  </longdesc>
  <vendor-url></vendor-url>
  <parameters>
    <parameter name="action" unique="0" required="1"><getopt mixed="-o, --action=[action]"/><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
    <parameter name="ip" unique="0" required="1" obsoletes="ipaddr"><getopt mixed="-a, --ip=[ip]"/><content type="string"/><shortdesc lang="en">Address or name of the fencing service</shortdesc></parameter>
    <parameter name="ipaddr" unique="0" required="0" deprecated="1"><getopt mixed="-a, --ip=[ip]"/><content type="string"/><shortdesc lang="en">Address or name of the fencing service</shortdesc></parameter>
    <parameter name="ipport" unique="0" required="0"><getopt mixed="-u, --ipport=[port]"/><content type="integer" default="8888"/><shortdesc lang="en">TCP port of the fencing service</shortdesc></parameter>
    <parameter name="plug" unique="0" required="1" obsoletes="port"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node, as the fencing service knows it</shortdesc></parameter>
    <parameter name="port" unique="0" required="0" deprecated="1"><getopt mixed="-n, --plug=[id]"/><content type="string"/><shortdesc lang="en">Node, as the fencing service knows it</shortdesc></parameter>
    <parameter name="timeout" unique="0" required="0"><getopt mixed="--timeout=[seconds]"/><content type="second" default="30"/><shortdesc lang="en">Timeout of one request</shortdesc></parameter>
  </parameters>
  <actions>
    <action name="on" automatic="0"/>
    <action name="off"/>
    <action name="reboot"/>
    <action name="status"/>
    <action name="list"/>
    <action name="list-status"/>
    <action name="monitor"/>
    <action name="metadata"/>
    <action name="validate-all"/>
  </actions>
</resource-agent>
