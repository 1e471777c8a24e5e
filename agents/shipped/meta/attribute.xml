<?xml version="1.0"?>
<resource-agent name="attribute" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Sets a node attribute to one value when it starts and to another when it stops, so that rules can depend on where a group runs.</longdesc>
  <shortdesc lang="en">Node attribute that shows where the resource runs</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">The file that records that the resource is started. The default is a file in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="name" unique-group="name">
      <longdesc lang="en">The name of the node attribute. The default is "opa-" followed by the resource name.</longdesc>
      <shortdesc lang="en">Attribute</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="active_value">
      <longdesc lang="en">The value while the resource is running on the node. An empty value selects the default.</longdesc>
      <shortdesc lang="en">Value when started</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="inactive_value">
      <longdesc lang="en">The value after the resource has stopped on the node. An empty value selects the default.</longdesc>
      <shortdesc lang="en">Value when stopped</shortdesc>
      <content type="string" default="0"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="reload" timeout="20s"/>
    <action name="migrate_to" timeout="20s"/>
    <action name="migrate_from" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="20s"/>
  </actions>
</resource-agent>
