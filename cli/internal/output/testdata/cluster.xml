<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="7" num_updates="0" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o1" name="placement-strategy" value="utilization"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="node1"><utilization id="u1"><nvpair id="u11" name="cpu" value="4"/></utilization></node>
      <node id="2" uname="007"><utilization id="u2"><nvpair id="u21" name="cpu" value="4"/></utilization></node>
    </nodes>
    <resources>
      <primitive id="pdu" class="stonith" type="fence_pdu">
        <instance_attributes id="pdu-i"><nvpair id="pdu-i1" name="pcmk_host_list" value="node1 007"/></instance_attributes>
      </primitive>
      <primitive id="db" class="ocf" provider="test" type="Fine" description="the &quot;main&quot; database">
        <instance_attributes id="db-i"><nvpair id="db-i1" name="port" value="5432"/></instance_attributes>
        <utilization id="db-u"><nvpair id="db-u1" name="cpu" value="1"/></utilization>
        <operations><op id="db-m" name="monitor" interval="10s"/></operations>
      </primitive>
      <group id="web">
        <meta_attributes id="web-m"><nvpair id="web-m1" name="target-role" value="Stopped"/></meta_attributes>
        <primitive id="site" class="ocf" provider="test" type="Fine"/>
      </group>
      <clone id="disk">
        <meta_attributes id="disk-m"><nvpair id="disk-m1" name="promotable" value="true"/></meta_attributes>
        <primitive id="mirror" class="ocf" provider="test" type="Fine"/>
      </clone>
      <bundle id="box"><podman image="example/box" replicas="1"/></bundle>
    </resources>
    <constraints>
      <rsc_location id="ban" rsc="db" node="007" score="-INFINITY"/>
      <rsc_colocation id="together" rsc="web" with-rsc="db" score="INFINITY"/>
      <rsc_ticket id="needs-geo" ticket="geo" rsc="web"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="s1">
        <nvpair id="s11" name="master-mirror" value="10"/>
        <nvpair id="s12" name="fail-count-db#monitor_10000" value="2"/>
        <nvpair id="s13" name="last-failure-db#monitor_10000" value="1700000000"/>
      </instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources>
        <lrm_resource id="db" class="ocf" provider="test" type="Fine">
          <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="1:1:0:e" transition-magic="0:0;1:1:0:e" on_node="node1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="12" queue-time="0"/>
          <lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_10000" operation="monitor" transition-key="2:1:0:e" transition-magic="0:1;2:1:0:e" on_node="node1" call-id="2" rc-code="1" op-status="0" interval="10000" last-rc-change="1700000000" exec-time="3" queue-time="0" exit-reason="disk &lt;full&gt;"/>
        </lrm_resource>
        <lrm_resource id="mirror" class="ocf" provider="test" type="Fine">
          <lrm_rsc_op id="mirror_last_0" operation_key="mirror_promote_0" operation="promote" transition-key="3:1:0:e" transition-magic="0:0;3:1:0:e" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="0"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="007" in_ccm="true" crmd="online" join="member" expected="member"/>
    <tickets><ticket_state id="geo" granted="true" last-granted="1700000000"/></tickets>
  </status>
</cib>
