<?xml version="1.0"?>
<resource-agent name="HealthSMART" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Sets the node attribute #health-smart according to the worst SMART status and temperature of the given drives. Requires smartmontools 7. Clone the resource with allow-unhealthy-nodes=true, and set the cluster option node-health-strategy.</longdesc>
  <shortdesc lang="en">Node health based on SMART status</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">The file that records that the resource is started. The default is a file in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="drives" reloadable="1">
      <longdesc lang="en">The drives to check, separated by spaces.</longdesc>
      <shortdesc lang="en">Drives</shortdesc>
      <content type="string" default="/dev/sda"/>
    </parameter>
    <parameter name="devices" reloadable="1">
      <longdesc lang="en">The device type of each drive, as for smartctl --device, separated by spaces.</longdesc>
      <shortdesc lang="en">Types</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="temp_lower_limit" reloadable="1">
      <longdesc lang="en">The temperature in degrees Celsius below which the node is red.</longdesc>
      <shortdesc lang="en">Lower limit for red</shortdesc>
      <content type="integer" default="0"/>
    </parameter>
    <parameter name="temp_upper_limit" reloadable="1">
      <longdesc lang="en">The temperature in degrees Celsius above which the node is red.</longdesc>
      <shortdesc lang="en">Upper limit for red</shortdesc>
      <content type="integer" default="60"/>
    </parameter>
    <parameter name="temp_warning" reloadable="1">
      <longdesc lang="en">The node is yellow if a temperature is within this many degrees of a limit.</longdesc>
      <shortdesc lang="en">Yellow margin</shortdesc>
      <content type="integer" default="5"/>
    </parameter>
    <parameter name="smartctl" reloadable="1">
      <longdesc lang="en">The path of smartctl.</longdesc>
      <shortdesc lang="en">Program</shortdesc>
      <content type="string" default="/usr/sbin/smartctl"/>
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
