<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-fencing" name="fencing-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_dummy"/>
      <primitive id="web" class="ocf" provider="../x" type="Dummy "/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="../x" type="Dummy ">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" transition-key="1:1:7:x" transition-magic="7:5;1:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
            <lrm_rsc_op id="web_last_failure_0" operation_key="web_monitor_0" operation="monitor" transition-key="1:1:7:x" transition-magic="7:5;1:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
          </lrm_resource>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" transition-key="1:1:7:x" transition-magic="0:7;1:1:7:x" call-id="2" rc-code="7" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="../x" type="Dummy ">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" transition-key="2:1:7:x" transition-magic="7:5;2:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
            <lrm_rsc_op id="web_last_failure_0" operation_key="web_monitor_0" operation="monitor" transition-key="2:1:7:x" transition-magic="7:5;2:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
          </lrm_resource>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" transition-key="2:1:7:x" transition-magic="0:7;2:1:7:x" call-id="2" rc-code="7" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="../x" type="Dummy ">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" transition-key="3:1:7:x" transition-magic="7:5;3:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
            <lrm_rsc_op id="web_last_failure_0" operation_key="web_monitor_0" operation="monitor" transition-key="3:1:7:x" transition-magic="7:5;3:1:7:x" call-id="1" rc-code="5" op-status="7" interval="0"/>
          </lrm_resource>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" transition-key="3:1:7:x" transition-magic="0:7;3:1:7:x" call-id="2" rc-code="7" op-status="0" interval="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
