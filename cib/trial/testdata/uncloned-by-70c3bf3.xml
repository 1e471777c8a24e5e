<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="unconfirmed-commit">
        <nvpair id="unconfirmed-commit-unconfirmed-until" name="unconfirmed-until" value="2027-01-01T01:00:00Z"/>
        <nvpair id="unconfirmed-commit-unconfirmed-for" name="unconfirmed-for" value="1h0m0s"/>
        <nvpair id="unconfirmed-commit-unconfirmed-epoch" name="unconfirmed-epoch" value="2"/>
        <nvpair id="unconfirmed-commit-passw-unconfirmed-undo" name="passw-unconfirmed-undo" value="H4sIAAAAAAAA/8SS3Q6CMAyFX8Vwb/YCc69ioNTahLVLN/T1zcAI+HOn8ZKvh33b2TycWyEMHlROTKO1hVWCB4vHGe24PzSNC160x/z4Msw6GmAOPqIR7iPGDm2aUw28UE5vcWKhXCdutSSo5GItS1mM859JdQieTMe0uJJx5MIXXIm2rFoqhUEFt95t8IrdtJm1zT2X88Wu4OddLUeG5tNluSn0717d/THeAgAA//89NDxOlQIAAA=="/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <group id="g">
        <primitive id="web" class="lsb" type="web"/>
      </group>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
      <clone id="pings">
        <primitive id="ping" class="lsb" type="ping"/>
      </clone>
    </resources>
    <constraints/>
    <acls>
      <acl_role id="unconfirmed-commit-seal-a4799f576ab9b07b98f90b1bd8ee6c97"/>
    </acls>
  </configuration>
  <status/>
</cib>
