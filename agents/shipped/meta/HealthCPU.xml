<?xml version="1.0"?>
<resource-agent name="HealthCPU" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Sets the node attribute #health-cpu to green, yellow or red by how idle the processors are for a second. Clone it with allow-unhealthy-nodes=true, and set the cluster option node-health-strategy.</longdesc>
  <shortdesc lang="en">Node health by idle processor time</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">The file that notes the start; by default one in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="yellow_limit" reloadable="1">
      <longdesc lang="en">The percentage of idle time below which the node is yellow.</longdesc>
      <shortdesc lang="en">Yellow below</shortdesc>
      <content type="integer" default="50"/>
    </parameter>
    <parameter name="red_limit" reloadable="1">
      <longdesc lang="en">The percentage of idle time below which the node is red.</longdesc>
      <shortdesc lang="en">Red below</shortdesc>
      <content type="integer" default="10"/>
    </parameter>
    <parameter name="dampen" reloadable="1">
      <longdesc lang="en">How long a new value is held back before the cluster acts on it.</longdesc>
      <shortdesc lang="en">Dampening</shortdesc>
      <content type="string" default="30s"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="10s"/>
    <action name="stop" timeout="10s"/>
    <action name="monitor" timeout="10s" interval="10s"/>
    <action name="reload-agent" timeout="10s"/>
    <action name="validate-all" timeout="10s"/>
    <action name="meta-data" timeout="10s"/>
  </actions>
</resource-agent>
