---
- name: Report the new node
  ansible.builtin.debug:
    msg: >-
      Would {{ 'replace' if holdfast_namesakes else 'add' }}
      {{ 'witness' if holdfast_is_witness else 'node' }} {{ holdfast_name }}.
  changed_when: true
  when: ansible_check_mode

# The token travels on standard output and input, so no process list shows it. no_log also hides
# errors, which the last task therefore reports.
- name: Join by invitation
  when: not ansible_check_mode
  block:
    - name: Invite the node
      ansible.builtin.command:
        argv: "{{ holdfast_contact_cli + ['--json', 'node', 'invite', holdfast_name | string] }}"
      delegate_to: "{{ holdfast_contact }}"
      register: holdfast_invitation
      changed_when: holdfast_invitation.rc | default(1) == 0
      failed_when: false
      no_log: true

    - name: Join with the token
      ansible.builtin.command:
        argv: >-
          {{ holdfast_cli + ['node', 'join', '-', '--wait'] + holdfast_node_options
             + (['--witness'] if holdfast_is_witness else [])
             + (['--replace'] if inventory_hostname == holdfast_replace else []) }}
        stdin: "{{ (holdfast_invitation.stdout | from_json).token }}"
      register: holdfast_join
      changed_when: true
      failed_when: false
      no_log: true
      when: holdfast_invitation is changed

    - name: Forget the token
      ansible.builtin.set_fact:
        holdfast_invitation:
          stderr: "{{ holdfast_invitation.stderr | default('') }}"

    - name: Report why the node has not joined
      ansible.builtin.fail:
        msg: >-
          Node {{ holdfast_name }} has not joined through {{ holdfast_contact }}:
          {{ holdfast_join.stderr | default(holdfast_invitation.stderr) or 'holdfast could not be run.' }}
      when: holdfast_join.rc | default(1) != 0
