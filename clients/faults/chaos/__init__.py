"""Clusters of real processes, broken at random under load, and then judged.

plan.py      which faults when, from a seed         nemesis.py   makes them
load.py      clients, and what they were told       history.py   the record of it
linear.py    is a history linearizable?             models.py    of which objects?
overlap.py   who ran when, from the journals        verdict.py   all checks at the end
outcomes.py  are the calls' outcomes equal, and true?
"""
