<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
      <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-quorate"/>
      <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
      <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="state"/>
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="node1">
      <instance_attributes id="nodes-1">
        <nvpair id="nodes-1-rack" name="rack" value="left"/>
      </instance_attributes>
    </node>
  </nodes>
  <resources>
    <primitive id="web" class="ocf" provider="heartbeat" type="IPaddr2">
      <meta_attributes id="web-meta">
        <nvpair id="web-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <instance_attributes id="web-params">
        <nvpair id="web-ip" name="ip" value="198.51.100.100"/>
      </instance_attributes>
    </primitive>
    <primitive id="monitored" class="ocf" provider="heartbeat" type="Dummy">
      <instance_attributes id="monitored-params">
        <nvpair id="monitored-fake" name="fake" value="kept"/>
      </instance_attributes>
      <operations>
        <op id="monitored-monitor" name="monitor" interval="60s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints/>
</configuration>
