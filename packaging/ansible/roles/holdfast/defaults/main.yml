---
# meta/argument_specs.yml describes these: ansible-doc --type role holdfast
holdfast_group: holdfast
holdfast_cluster_name: "{{ holdfast_group }}"
holdfast_package: ""
holdfast_backports: deb http://deb.debian.org/debian bookworm-backports main
holdfast_node_name: ""
holdfast_address: ""
holdfast_witness: ""
holdfast_replace: ""
holdfast_console: {}
holdfast_definition: ""
holdfast_delete: false
holdfast_timeout: 300
