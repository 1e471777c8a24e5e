<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="3" num_updates="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="alpha"><utilization id="u1"><nvpair id="u11" name="cpu" value="4"/><nvpair id="u12" name="memory" value="100"/></utilization></node>
      <node id="2" uname="beta"/>
    </nodes>
    <resources>
      <primitive id="db" class="ocf" provider="heartbeat" type="pgsql"><operations><op id="db-m" name="monitor" interval="10s"/></operations></primitive>
      <primitive id="off" class="systemd" type="nginx"><meta_attributes id="off-m"><nvpair id="off-m1" name="target-role" value="Stopped"/></meta_attributes></primitive>
    </resources>
    <constraints><rsc_ticket id="t" ticket="geo" rsc="off"/></constraints>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="s1"><nvpair id="s11" name="zone" value="east"/><nvpair id="s12" name="fail-count-db#monitor_10000" value="1"/></instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources>
        <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql">
          <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="1:1:0:e" transition-magic="0:0;1:1:0:e" on_node="alpha" call-id="5" rc-code="0" op-status="0" interval="0"/>
          <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" transition-key="2:1:0:e" transition-magic="0:0;2:1:0:e" on_node="alpha" call-id="6" rc-code="0" op-status="0" interval="10000"/>
        </lrm_resource>
        <lrm_resource id="off" class="systemd" type="nginx"><lrm_rsc_op id="off_last_0" operation_key="off_monitor_0" operation="monitor" transition-key="3:1:7:e" transition-magic="0:7;3:1:7:e" on_node="alpha" call-id="2" rc-code="7" op-status="0" interval="0"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql"><lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_0" operation="monitor" transition-key="4:1:7:e" transition-magic="0:1;4:1:7:e" on_node="beta" call-id="2" rc-code="1" op-status="0" interval="0" exit-reason="no port" last-rc-change="1699999000" exec-time="12" queue-time="0"/></lrm_resource>
        <lrm_resource id="off" class="systemd" type="nginx"><lrm_rsc_op id="off_last_0" operation_key="off_monitor_0" operation="monitor" transition-key="3:1:7:e" transition-magic="0:7;3:1:7:e" on_node="beta" call-id="3" rc-code="7" op-status="0" interval="0"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
