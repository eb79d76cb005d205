---
# meta/argument_specs.yml describes these: ansible-doc --type role holdfast
holdfast_group: holdfast
holdfast_cluster_name: "{{ holdfast_group }}"
holdfast_package: ""
holdfast_backports: deb http://deb.debian.org/debian bookworm-backports main
holdfast_node_name: ""
holdfast_address: ""
holdfast_witness: ""
holdfast_witness_share: ""
holdfast_witness_bucket: ""
holdfast_witness_key: ""
holdfast_witness_region: ""
holdfast_witness_fencing: false
holdfast_witness_disk: ""
holdfast_witness_force: false
holdfast_witness_replace: false
holdfast_replace: ""
holdfast_console: {}
holdfast_definition: ""
holdfast_delete: false
holdfast_discard_state: false
holdfast_timeout: 300
