"""Replicated servers under Debian's unchanged OCF agents, for tests and benchmarks.

servers.py  Prepares each kind of server on three machines, and talks to it.
cib.py      Pacemaker's configuration for them, and its import.
client.py   A client outside the cluster, which records roles and acknowledged writes.

database.py and archives.py run the type `postgresql` instead.
"""
