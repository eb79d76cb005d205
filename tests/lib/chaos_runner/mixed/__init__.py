"""Chaos with real types of resources, on machines that have a systemd, a libvirtd and a disk each:
tests/tools/chaos --backend machines.

plan.py      the kinds of faults                    nemesis.py   makes them
services.py  the machines, and what they run        caller.py    moves and offlines meanwhile
observer.py  sees from outside what is where        doubles.py   was anything on two machines?
run.py       the run and its verdict
"""
