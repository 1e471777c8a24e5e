<?xml version="1.0"?>
<resource-agent name="ClusterMon" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Runs crm_mon in the background, which writes the cluster's state as HTML and may call an external agent.</longdesc>
  <shortdesc lang="en">Status page of the cluster</shortdesc>
  <parameters>
    <parameter name="user">
      <longdesc lang="en">Whom crm_mon runs as: root or a member of haclient.</longdesc>
      <shortdesc lang="en">User</shortdesc>
      <content type="string" default="root"/>
    </parameter>
    <parameter name="update">
      <longdesc lang="en">Milliseconds after which the page is written even without a change. A number below 1000 is seconds.</longdesc>
      <shortdesc lang="en">Interval</shortdesc>
      <content type="integer" default="15000"/>
    </parameter>
    <parameter name="extra_options">
      <longdesc lang="en">More options of crm_mon, such as -E PROGRAM, as a shell reads them.</longdesc>
      <shortdesc lang="en">Options</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="pidfile" unique-group="pidfile">
      <longdesc lang="en">By default /tmp/ClusterMon_RESOURCE.pid.</longdesc>
      <shortdesc lang="en">Process id file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="htmlfile" unique-group="htmlfile">
      <longdesc lang="en">By default /tmp/ClusterMon_RESOURCE.html.</longdesc>
      <shortdesc lang="en">Page</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="20s"/>
  </actions>
</resource-agent>
