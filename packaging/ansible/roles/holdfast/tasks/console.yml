---
- name: Report the console of a new node
  ansible.builtin.debug:
    msg: Would configure the console with {{ holdfast_console | to_json }}.
  changed_when: true
  when: ansible_check_mode and not holdfast_host.configured and holdfast_console | length > 0

# The block stays when its last setting goes, so that the next run notices a missed restart.
- name: Update the console
  when:
    - holdfast_console | length > 0 or holdfast_host.console_is_managed
    - holdfast_host.configured or not ansible_check_mode
  block:
    # Both programs read the file. An error in it would keep the daemon from its next start.
    - name: Write the console's settings
      ansible.builtin.blockinfile:
        path: /etc/holdfast/holdfast.conf
        marker: "# {mark} holdfast_console, managed by Ansible"
        block: |
          [web]
          {% for key, value in holdfast_console | dictsort %}
          {{ key }} = {{ value | ternary('yes', 'no') if value is boolean else [value] | flatten | join(' ') }}
          {% endfor %}
        validate: >-
          sh -c '"$0/holdfastd" --check --config "$1" &&
          runuser -u holdfast-web -- "$0/holdfast-web" --check --config - <"$1"' {{ holdfast_host.sbin | quote }} %s
      register: holdfast_settings

    - name: Restart the console
      ansible.builtin.systemd:
        name: holdfast-web
        enabled: true
        state: restarted
      throttle: 1
      when: holdfast_settings is changed or not holdfast_host.console_is_current

    - name: Wait until the console answers
      ansible.builtin.uri:
        url: https://{{ holdfast_console.listen }}{{ '' if holdfast_console.listen is search(':[0-9]+$') else ':7443' }}/health
        validate_certs: false  # Self-signed by default. The request stays on the host.
        use_proxy: false
      register: holdfast_health
      until: holdfast_health is success
      retries: 15
      delay: 2
      when: holdfast_console.listen is defined and not ansible_check_mode
