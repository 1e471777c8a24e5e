<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="batch-limit" value="7" id="cib-bootstrap-options-batch-limit"/>
        <nvpair name="no-quorum-policy" value="stop" id="cib-bootstrap-options-no-quorum-policy"/>
      </cluster_property_set>
      <cluster_property_set id="unconfirmed-commit">
        <nvpair id="unconfirmed-commit-unconfirmed-until" name="unconfirmed-until" value="2031-05-06T13:00:00Z"/>
        <nvpair id="unconfirmed-commit-unconfirmed-for" name="unconfirmed-for" value="1h0m0s"/>
        <nvpair id="unconfirmed-commit-unconfirmed-epoch" name="unconfirmed-epoch" value="2"/>
        <nvpair id="unconfirmed-commit-passw-unconfirmed-undo" name="passw-unconfirmed-undo" value="H4sIAAAAAAAA/9xU0Y6bMBD8FbTvFnDSqaoE/EpknC2xarzuesnp/r6y4SjJkbRVdU3VJ9B4d8c7DNOYk/YDdo0h/8UOE2ux5LvG8HiYoa4xboqCfAhMAVleDxGlsMcWjO1VTyRRWAdFIbVG6Bp/Dtpy4fWILfRazEk5O1qB4qzdhC18gtv9attQrsNSvSf1bSKeRhXIWfMKZdeUe7dL8GYBT0eM8yPz1lBM8+W0CycNXWN9FO0NHrQI234SjLkyn6ud0+stoxVc1+vhfrPK1Ze7sTZfN+vOU0edhFfHfh39/LPRP1qSODsVXVMmITZyPCXechGJMdLEJr2OyAOqEcce5zvOQ9/Bwy5qwy7s8SXh5YbHkE8Osl5i13A0B0cm2zA3OCg4mkxeREOcRKigSNdtoUfRUMwkLydy2ILwhIkhDSI+LrSUoPKCae4KRK5rAid/2jNu9hyYprAsuLPIC+aqMpddT7ABCuN0jC242EMhrwEzettqNvyKz/TqhM9wp03pq1/njh3Sb5Plzu8Lz0jeCjEU1gvyWbsWnqq4Ui7Hqq5iGkzh7SCKZlFVAsvt4BFFb1jXOZdwbluVvBY1WWdH1cVRl7VvX2f7kcvrjPubkfcMt/v/g8jTHxd5dVXV/2DqkTvu4sOfx9tbuuV9Hxtv73AbHpp6Ndxp+4jUqx+deslnO6ou9vv91CvNSfsBu+8DAPDFwPv6CQAA"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha">
        <instance_attributes id="alpha-instance_attributes">
          <nvpair name="site" value="b" id="alpha-instance_attributes-site"/>
          <nvpair name="rack" value="1" id="alpha-instance_attributes-rack"/>
          <nvpair name="master-db" value="5" id="alpha-instance_attributes-master-db"/>
        </instance_attributes>
      </node>
      <node id="2" uname="beta"/>
    </nodes>
    <resources>
      <primitive id="db" class="lsb" type="db"/>
      <group id="g">
        <primitive id="web" class="lsb" type="web">
          <instance_attributes id="web-instance_attributes">
            <nvpair name="port" value="80" id="web-instance_attributes-port"/>
          </instance_attributes>
        </primitive>
      </group>
      <primitive id="ip" class="lsb" type="ip">
        <instance_attributes id="ip-instance_attributes">
          <nvpair name="a" value="9" id="ip-instance_attributes-a"/>
          <nvpair name="b" value="2" id="ip-instance_attributes-b"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="20s" id="ip-monitor-10s"/>
          <op name="start" timeout="20s" interval="0" id="ip-start-0"/>
        </operations>
        <meta_attributes id="ip-meta_attributes">
          <nvpair name="priority" value="1" id="ip-meta_attributes-priority"/>
        </meta_attributes>
      </primitive>
      <primitive id="new" class="lsb" type="new"/>
    </resources>
    <constraints>
      <rsc_location id="l" rsc="db" score="50" node="beta"/>
      <rsc_order id="o" first="db" then="g"/>
    </constraints>
    <acls>
      <acl_role id="unconfirmed-commit-seal-f56fc80ca6fa26b073f863747b39ce72"/>
    </acls>
  </configuration>
  <status/>
</cib>
