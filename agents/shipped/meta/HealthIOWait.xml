<?xml version="1.0"?>
<resource-agent name="HealthIOWait" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Measures the I/O wait time for one second and sets the node attribute #health-iowait to green, yellow or red. Clone the resource with allow-unhealthy-nodes=true, and set the cluster option node-health-strategy.</longdesc>
  <shortdesc lang="en">Node health based on I/O wait</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">The file that records that the resource is started. The default is a file in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="yellow_limit" reloadable="1">
      <longdesc lang="en">The I/O wait percentage above which the node is yellow.</longdesc>
      <shortdesc lang="en">Yellow threshold</shortdesc>
      <content type="integer" default="10"/>
    </parameter>
    <parameter name="red_limit" reloadable="1">
      <longdesc lang="en">The I/O wait percentage above which the node is red.</longdesc>
      <shortdesc lang="en">Upper limit for red</shortdesc>
      <content type="integer" default="15"/>
    </parameter>
    <parameter name="dampen" reloadable="1">
      <longdesc lang="en">How long the cluster waits for further changes before it acts on a new value.</longdesc>
      <shortdesc lang="en">Dampening</shortdesc>
      <content type="string" default="5s"/>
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
