<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="batch-limit" value="5" id="cib-bootstrap-options-batch-limit"/>
        <nvpair name="no-quorum-policy" value="stop" id="cib-bootstrap-options-no-quorum-policy"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha">
        <instance_attributes id="alpha-instance_attributes">
          <nvpair name="site" value="a" id="alpha-instance_attributes-site"/>
          <nvpair name="rack" value="1" id="alpha-instance_attributes-rack"/>
          <nvpair name="master-db" value="1001" id="alpha-instance_attributes-master-db"/>
        </instance_attributes>
      </node>
      <node id="2" uname="beta"/>
    </nodes>
    <resources>
      <primitive id="db" class="lsb" type="db"/>
      <primitive id="old" class="lsb" type="old"/>
      <group id="g">
        <primitive id="web" class="lsb" type="web">
          <instance_attributes id="web-instance_attributes">
            <nvpair name="port" value="80" id="web-instance_attributes-port"/>
          </instance_attributes>
        </primitive>
        <primitive id="ip" class="lsb" type="ip">
          <instance_attributes id="ip-instance_attributes">
            <nvpair name="a" value="1" id="ip-instance_attributes-a"/>
            <nvpair name="b" value="2" id="ip-instance_attributes-b"/>
          </instance_attributes>
          <operations>
            <op name="monitor" interval="10s" id="ip-monitor-10s"/>
            <op name="start" timeout="20s" interval="0" id="ip-start-0"/>
          </operations>
          <meta_attributes id="ip-meta_attributes">
            <nvpair name="priority" value="1" id="ip-meta_attributes-priority"/>
          </meta_attributes>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="l" rsc="db" score="5" node="alpha"/>
      <rsc_order id="o" first="db" then="g"/>
    </constraints>
  </configuration>
  <status/>
</cib>
