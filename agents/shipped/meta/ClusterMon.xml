<?xml version="1.0"?>
<resource-agent name="ClusterMon" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Runs crm_mon in the background. It writes the cluster status as an HTML page and can call an external agent.</longdesc>
  <shortdesc lang="en">Status page of the cluster</shortdesc>
  <parameters>
    <parameter name="user">
      <longdesc lang="en">The user that runs crm_mon. It must be root or a member of the haclient group.</longdesc>
      <shortdesc lang="en">User</shortdesc>
      <content type="string" default="root"/>
    </parameter>
    <parameter name="update">
      <longdesc lang="en">How often the page is rewritten even if nothing changed, in milliseconds. A number below 1000 is taken as seconds.</longdesc>
      <shortdesc lang="en">Interval</shortdesc>
      <content type="integer" default="15000"/>
    </parameter>
    <parameter name="extra_options">
      <longdesc lang="en">Additional options for crm_mon, such as -E PROGRAM. They are interpreted by a shell.</longdesc>
      <shortdesc lang="en">Options</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="pidfile" unique-group="pidfile">
      <longdesc lang="en">Path of the PID file. The default is /tmp/ClusterMon_RESOURCE.pid.</longdesc>
      <shortdesc lang="en">PID file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="htmlfile" unique-group="htmlfile">
      <longdesc lang="en">Path of the HTML page. The default is /tmp/ClusterMon_RESOURCE.html.</longdesc>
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
