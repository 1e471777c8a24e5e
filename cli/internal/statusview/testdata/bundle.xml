<cib validate-with="pacemaker-3.8" crm_feature_set="3.16.1" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
    <resources>
      <bundle id="shop"><podman image="shop:7" replicas="2"/><network ip-range-start="192.0.2.10" control-port="9999"/>
        <primitive id="web" class="ocf" provider="heartbeat" type="apache"/></bundle>
      <clone id="cache-clone"><primitive id="cache" class="ocf" provider="pacemaker" type="Dummy" description="memory"/></clone>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
      <lrm_resource id="shop-podman-0" class="ocf" provider="heartbeat" type="podman"><lrm_rsc_op id="a1" operation="start" operation_key="shop-podman-0_start_0" call-id="2" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>
      <lrm_resource id="shop-ip-192.0.2.10" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op id="a2" operation="start" operation_key="shop-ip-192.0.2.10_start_0" call-id="3" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>
      <lrm_resource id="shop-0" class="ocf" provider="pacemaker" type="remote"><lrm_rsc_op id="a3" operation="start" operation_key="shop-0_start_0" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>
      <lrm_resource id="cache" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a4" operation="start" operation_key="cache_start_0" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>
    </lrm_resources></lrm></node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="shop-0" uname="shop-0" remote_node="true" node_in_maintenance="0" in_ccm="true"><lrm id="shop-0"><lrm_resources>
      <lrm_resource id="web" class="ocf" provider="heartbeat" type="apache"><lrm_rsc_op id="b1" operation="start" operation_key="web_start_0" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>
    </lrm_resources></lrm></node_state>
  </status>
</cib>
