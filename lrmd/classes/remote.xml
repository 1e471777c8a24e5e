<?xml version="1.0"?>
<resource-agent name="remote" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Makes a machine that runs pacemaker_remote a node of the cluster, under the name of this resource.
  </longdesc>
  <shortdesc lang="en">Connection to a remote node</shortdesc>
  <parameters>
    <parameter name="server" unique-group="address">
      <longdesc lang="en">
Where the machine is. By default the name of the resource.
      </longdesc>
      <shortdesc lang="en">Host name or address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="addr">
      <longdesc lang="en">
The same as server, and counts before it. The connections of guest nodes and bundles have it.
      </longdesc>
      <shortdesc lang="en">Host name or address of a guest</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="port" unique-group="address">
      <longdesc lang="en">
Where its daemon listens.
      </longdesc>
      <shortdesc lang="en">TCP port</shortdesc>
      <content type="integer" default="3121"/>
    </parameter>
    <parameter name="fingerprint">
      <longdesc lang="en">
What "quorate remote fingerprint" prints there; several are parted by blanks. Without one both sides use /etc/pacemaker/authkey.
      </longdesc>
      <shortdesc lang="en">Pinned key of the machine</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="reconnect_interval" reloadable="1">
      <longdesc lang="en">
How long after a failure the cluster connects again, and again after each attempt that failed. With 0 it tries at once, from each node once.
      </longdesc>
      <shortdesc lang="en">Pause before connecting again</shortdesc>
      <content type="string" default="0"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="monitor" timeout="30s" interval="30s"/>
    <action name="migrate_to" timeout="60s"/>
    <action name="migrate_from" timeout="60s"/>
    <action name="reload-agent" timeout="60s"/>
    <action name="validate-all" timeout="5s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
