---
# The command fails while the daemon is starting, and while the node has no quorum.
- name: Wait until the node has quorum
  ansible.builtin.command:
    argv: [holdfast, --socket, "{{ holdfast_host.socket }}", --timeout, 3s, cluster, get, level]
  register: holdfast_up
  until: holdfast_up is success
  retries: "{{ holdfast_timeout | int // 5 + 1 }}"
  delay: 2
  changed_when: false
