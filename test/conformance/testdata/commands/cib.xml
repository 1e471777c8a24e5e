<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="10" num_updates="4" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="option-fencing" name="stonith-enabled" value="true"/>
        <nvpair id="option-name" name="cluster-name" value="shop"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-site" name="site" value="east"/>
          <nvpair id="nodes-1-size" name="size" value="3"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="web-instance_attributes">
          <nvpair id="web-instance_attributes-fake" name="fake" value="one"/>
        </instance_attributes>
        <meta_attributes id="web-meta_attributes">
          <nvpair id="web-meta_attributes-priority" name="priority" value="5"/>
        </meta_attributes>
        <operations>
          <op id="web-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="idle" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="idle-meta_attributes">
          <nvpair id="idle-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <group id="pair">
        <primitive id="first" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="second" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="cli-ban-first-on-node1" rsc="first" role="Started" node="node1" score="-INFINITY"/>
      <rsc_location id="cli-prefer-idle" rsc="idle" role="Started">
        <rule id="cli-prefer-rule-idle" score="INFINITY" boolean-op="and">
          <expression id="cli-prefer-expr-idle" attribute="#uname" operation="eq" value="node2" type="string"/>
          <date_expression id="cli-prefer-lifetime-end-idle" operation="lt" end="2020-01-01 00:00:00Z"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="web-with-db" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="100"/>
      <rsc_order id="db-before-web" first="db-clone" then="web"/>
      <rsc_ticket id="idle-needs-gold" rsc="idle" ticket="gold"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-db" name="master-db" value="10"/>
          <nvpair id="status-1-load" name="load" value="2"/>
          <nvpair id="status-1-fail-count-web.monitor_10000" name="fail-count-web#monitor_10000" value="2"/>
          <nvpair id="status-1-fail-count-web.start_0" name="fail-count-web#start_0" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" interval="0" on_node="node1"
              call-id="5" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="5:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;5:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="7185e0395b94706d19221b8d73fc579c"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" interval="0" on_node="node1"
              call-id="4" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="4:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;4:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="power" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" interval="0" on_node="node1"
              call-id="3" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="3:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;3:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="first" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="first_last_0" operation_key="first_start_0" operation="start" interval="0" on_node="node2"
              call-id="3" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="3:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;3:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="second" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="second_last_0" operation_key="second_start_0" operation="start" interval="0" on_node="node2"
              call-id="4" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="4:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;4:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" interval="0" on_node="node2"
              call-id="2" rc-code="0" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="2:1:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;2:1:0:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" interval="0" on_node="node2"
              call-id="1" rc-code="7" op-status="0" last-rc-change="1700000000" exec-time="7" queue-time="0"
              transition-key="1:1:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;1:1:7:11111111-2222-3333-4444-555555555555"
              crm_feature_set="3.16.1" op-digest="7185e0395b94706d19221b8d73fc579c"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <tickets>
      <ticket_state id="gold" granted="true" owner="east"/>
      <ticket_state id="silver" granted="false"/>
    </tickets>
  </status>
</cib>
