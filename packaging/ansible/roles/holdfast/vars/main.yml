---
# Derived values. tasks/inspect.yml sets holdfast_hosts, holdfast_contact and holdfast_members.

# What files/inspect.sh has found on this host.
holdfast_host: "{{ holdfast_hosts[inventory_hostname] }}"
holdfast_name: "{{ holdfast_node_name or holdfast_host.name or inventory_hostname }}"
holdfast_is_witness: "{{ inventory_hostname == holdfast_witness }}"

# A member is recognized by the id of its data directory: a reinstalled host has the same name.
holdfast_is_member: "{{ holdfast_host.disk in holdfast_members | map(attribute='disk') and not holdfast_host.data_rejected }}"
holdfast_namesakes: "{{ holdfast_members | selectattr('name', 'match', '(?i)' ~ holdfast_name | regex_escape ~ '$') | list }}"
holdfast_is_new_cluster: "{{ holdfast_members | length == 0 }}"

holdfast_cli: [holdfast, --timeout, "{{ holdfast_timeout }}s"]
holdfast_contact_cli: "{{ holdfast_cli + ['--socket', holdfast_hosts[holdfast_contact].socket] }}"
holdfast_node_options: "{{ ['--name=' ~ holdfast_name] + (['--address=' ~ holdfast_address] if holdfast_address else []) }}"
