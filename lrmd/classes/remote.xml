<?xml version="1.0"?>
<resource-agent name="remote" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Adds a machine that runs pacemaker_remote to the cluster as a remote node. The node has the name of this resource.
  </longdesc>
  <shortdesc lang="en">Connection to a remote node</shortdesc>
  <parameters>
    <parameter name="server" unique-group="address">
      <longdesc lang="en">
Host name or IP address of the remote node. The default is the name of the resource.
      </longdesc>
      <shortdesc lang="en">Host name or address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="addr">
      <longdesc lang="en">
Same as server, but takes precedence. It is set for the connections of guest nodes and bundles.
      </longdesc>
      <shortdesc lang="en">Host name or address of a guest</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="port" unique-group="address">
      <longdesc lang="en">
TCP port on which the remote node's daemon listens.
      </longdesc>
      <shortdesc lang="en">TCP port</shortdesc>
      <content type="integer" default="3121"/>
    </parameter>
    <parameter name="fingerprint">
      <longdesc lang="en">
The output of "quorate remote fingerprint" on the remote node. Separate several fingerprints with spaces. If this is not set, both sides use /etc/pacemaker/authkey.
      </longdesc>
      <shortdesc lang="en">Fingerprint of the remote node's key</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="reconnect_interval" reloadable="1">
      <longdesc lang="en">
How long the cluster waits before it reconnects after a failure, and between attempts. With 0, it reconnects immediately and tries once from each node.
      </longdesc>
      <shortdesc lang="en">Delay before reconnecting</shortdesc>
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
