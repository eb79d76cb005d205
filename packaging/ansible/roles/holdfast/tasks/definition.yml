---
- name: Report the definition of a new cluster
  ansible.builtin.debug:
    msg: Would apply the definition. It can be checked only once the cluster exists.
  changed_when: true
  when: ansible_check_mode and holdfast_is_new_cluster

# The definition may contain secrets, hence no_log. The commands mask them in their output.
- name: Plan and apply
  when: not (ansible_check_mode and holdfast_is_new_cluster)
  delegate_to: "{{ holdfast_contact }}"
  vars:
    holdfast_input: >-
      {{ ['-'] + (['--delete'] if holdfast_delete | bool else [])
         + (['--discard-state'] if holdfast_discard_state | bool else []) }}
    holdfast_is_planned: "{{ holdfast_plans.results | map(attribute='rc') | reject('in', [0, 5]) | list | length == 0 }}"
    holdfast_plan: "{{ holdfast_plans.results[0].stdout | from_json }}"
    holdfast_plan_text: "{{ holdfast_plans.results[1] }}"
  block:
    - name: Make the plan, as JSON and as text
      ansible.builtin.command:
        argv: "{{ holdfast_contact_cli + ['plan'] + holdfast_input + holdfast_format }}"
        stdin: "{{ holdfast_definition }}"
      loop: [[--json], []]
      loop_control:
        loop_var: holdfast_format
      register: holdfast_plans
      check_mode: false
      changed_when: false
      failed_when: false
      no_log: true

    # In check mode, a valid definition may name a node that would have joined by now.
    - name: Report why there is no plan
      ansible.builtin.debug:
        msg: >-
          holdfast_definition cannot be applied{{ ' before the new nodes have joined' if holdfast_is_early else '' }}:
          {{ (holdfast_plan_text.stderr or holdfast_plans.results[0].stderr)
             | replace('--discard-state', 'holdfast_discard_state') }}
      vars:
        holdfast_is_early: >-
          {{ ansible_check_mode and ansible_play_hosts | select('in', holdfast_hosts) | map('extract', holdfast_hosts)
             | rejectattr('has_data') | list | length > 0 }}
      changed_when: holdfast_is_early
      failed_when: not holdfast_is_early
      when: not holdfast_is_planned

    # This includes the warnings, such as a resource that needs a restart.
    - name: Show the plan
      ansible.builtin.debug:
        msg: "{{ holdfast_plan_text.stdout_lines + holdfast_plan_text.stderr_lines }}"
      changed_when: ansible_check_mode and holdfast_plan.steps | length > 0
      when: holdfast_is_planned

    # Even without steps: a start that an interrupted run began may be pending, or have failed.
    # After `holdfast cluster stop`, this applies the settings, starts nothing, and fails.
    - name: Apply the plan and wait for the resources
      ansible.builtin.command:
        argv: >-
          {{ holdfast_contact_cli + ['apply', '--wait'] + holdfast_input
             + (['--index=' ~ holdfast_plan['index']] if holdfast_plan['index'] else []) }}
        stdin: "{{ holdfast_definition }}"
      register: holdfast_applied
      changed_when: holdfast_plan.steps | length > 0
      failed_when: false
      no_log: true
      when: not ansible_check_mode

    - name: Report why the definition is not in effect
      ansible.builtin.fail:
        msg: >-
          {{ holdfast_applied.stderr | default('holdfast could not be run.')
             | replace('--discard-state', 'holdfast_discard_state') }}
      when: not ansible_check_mode and holdfast_applied.rc | default(1) != 0
