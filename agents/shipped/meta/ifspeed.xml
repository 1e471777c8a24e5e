<?xml version="1.0"?>
<resource-agent name="ifspeed" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Sets a node attribute to the speed of a network interface, or to 0 if it has no carrier. The speed of a bridge, bond or VLAN is derived from the underlying interfaces that are up. A load-balancing bond counts as 80% of their sum.</longdesc>
  <shortdesc lang="en">Speed of an interface as a node attribute</shortdesc>
  <parameters>
    <parameter name="name" unique-group="name">
      <longdesc lang="en">The name of the node attribute.</longdesc>
      <shortdesc lang="en">Attribute</shortdesc>
      <content type="string" default="ifspeed"/>
    </parameter>
    <parameter name="iface">
      <longdesc lang="en">The interface to measure. It is required unless ip is set.</longdesc>
      <shortdesc lang="en">Interface</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="ip">
      <longdesc lang="en">An address in the interface's network.</longdesc>
      <shortdesc lang="en">Address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="bridge_ports" reloadable="1">
      <longdesc lang="en">The bridge ports to include. The value "detect" selects the ports that lead to the root bridge.</longdesc>
      <shortdesc lang="en">Uplinks</shortdesc>
      <content type="string" default="detect"/>
    </parameter>
    <parameter name="weight_base" reloadable="1">
      <longdesc lang="en">The attribute value for a speed of 1 Gbit/s.</longdesc>
      <shortdesc lang="en">Weight</shortdesc>
      <content type="integer" default="1000"/>
    </parameter>
    <parameter name="dampen" reloadable="1">
      <longdesc lang="en">How long the cluster waits for further changes before it acts on a new value.</longdesc>
      <shortdesc lang="en">Dampening</shortdesc>
      <content type="string" default="5s"/>
    </parameter>
    <parameter name="debug" reloadable="1">
      <longdesc lang="en">Log each measurement.</longdesc>
      <shortdesc lang="en">Log</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">The file that records that the resource is started. The default is a file in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="20s"/>
  </actions>
</resource-agent>
