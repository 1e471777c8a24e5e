<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="webdemo" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
A small web server for demonstrations and tests. It shows which node it runs on, or serves a directory.
  </longdesc>
  <shortdesc lang="en">Web server for demonstrations</shortdesc>
  <parameters>
    <parameter name="port" unique-group="socket">
      <longdesc lang="en">
The TCP port.
      </longdesc>
      <shortdesc lang="en">Port</shortdesc>
      <content type="integer" default="8080"/>
    </parameter>
    <parameter name="address" unique-group="socket">
      <longdesc lang="en">
The address to listen on. The default is all addresses.
      </longdesc>
      <shortdesc lang="en">Address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="docroot">
      <longdesc lang="en">
A directory to serve instead of the built-in page.
      </longdesc>
      <shortdesc lang="en">Directory</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="text">
      <longdesc lang="en">
The text of the built-in page.
      </longdesc>
      <shortdesc lang="en">Text</shortdesc>
      <content type="string" default="It works."/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" depth="0" interval="10s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
