---
- name: Report the new cluster
  ansible.builtin.debug:
    msg: Would create cluster {{ holdfast_cluster_name }}, with node {{ holdfast_name }}.
  changed_when: true
  when: ansible_check_mode

- name: Create a secured cluster
  ansible.builtin.command:
    argv: "{{ holdfast_cli + ['cluster', 'create', holdfast_cluster_name | string] + holdfast_node_options }}"
  changed_when: true
  when: not holdfast_host.configured and not ansible_check_mode

- name: Finish an interrupted creation
  when: holdfast_host.configured and not ansible_check_mode
  block:
    - name: Start the first node
      ansible.builtin.systemd:
        name: holdfastd
        enabled: true
        state: started
        no_block: true

    - name: Wait for the first node
      ansible.builtin.import_tasks: wait.yml
