"""The parts of tests/bench/bench-failover.

cluster.py           the machines, their faults, and what each cluster manager must provide
holdfast_cluster.py  Holdfast on them             pacemaker_cluster.py  Pacemaker on them
journal.py           what the services wrote      cases.py              faults and troubles
report.py            tables and targets           scale.py              hundreds of services
services.py          PostgreSQL and guests        pgsqlms.py            that agent under both
promotion.py         the type postgresql          patroni_cluster.py    Patroni beside it
committer.py         their client                 consumer.py           their logical consumer
proxy.py             HAProxy and a floating IP    keepalived_cluster.py keepalived beside it
prober.py            their clients                idle.py               what idle nodes cost
pair.py              two nodes and a witness      pair_clusters.py      both managers on them
"""
