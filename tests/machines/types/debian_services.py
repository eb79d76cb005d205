"""Services from Debian's packages, for `holdfast init`.

`setup` is what any administrator does on each node to serve other machines. `store` lets a client
at $IP write $WORD, and `fetch` prints what it finds there.
"""
import dataclasses
import shutil

from everyday_services import CURL, POSTFIX
from hosts import Host
from rival_packages import Product, download


@dataclasses.dataclass(frozen=True)
class Service:
    unit: str
    packages: str
    setup: str
    store: str
    fetch: str
    data: list[str]  # The directories that init must find.
    fetches_on_owner: bool = False


MARIADB = "mariadb -h $IP -u shop -psecret shop -e"
PSQL = "psql -h $IP -U postgres -Atc"

# resources/inspect/discovery/known_programs.json has entries for these.
KNOWN = [
    Service(
        "redis-server", "redis-server",
        setup="""sed -i 's/^bind .*/bind */; s/^protected-mode .*/protected-mode no/' \\
                     /etc/redis/redis.conf""",
        store="redis-cli -h $IP set $WORD 1", fetch="redis-cli -h $IP keys '*'",
        data=["/var/lib/redis"]),
    Service(
        "mariadb", "mariadb-server",
        setup="""sed -i 's/^bind-address.*/bind-address = 0.0.0.0/' \\
                     /etc/mysql/mariadb.conf.d/50-server.cnf
                 systemctl start mariadb
                 mariadb -e "CREATE DATABASE shop; CREATE TABLE shop.orders (word TEXT);
                             GRANT ALL ON shop.* TO shop IDENTIFIED BY 'secret'" """,
        store=f"""{MARIADB} "INSERT INTO orders VALUES ('$WORD')" """,
        fetch=f"{MARIADB} 'SELECT * FROM orders'",
        data=["/var/lib/mysql"]),
    Service(
        "postgresql", "postgresql",
        setup="""cd /etc/postgresql/*/main
                 echo "listen_addresses = '*'" >>postgresql.conf
                 echo 'host all all samenet trust' >>pg_hba.conf
                 systemctl daemon-reload""",
        store=f"""{PSQL} "CREATE TABLE $WORD ()" """,
        fetch=f"{PSQL} 'SELECT relname FROM pg_stat_user_tables'",
        data=["/var/lib/postgresql"]),
    Service(
        "postfix", "postfix",
        setup=f"""postconf inet_interfaces=all myhostname=mail.shop.example \\
                      mydestination=shop.example
                  newaliases
                  useradd --uid 2000 orders
                  systemctl enable {POSTFIX}""",
        store="""echo "Subject: $WORD" | curl -sS --noproxy '*' smtp://$IP/client.example -T - \\
                     --mail-from buyer@shop.example --mail-rcpt orders@shop.example""",
        # SMTP cannot read mail, so its recipient logs in.
        fetch="cat /var/mail/orders", fetches_on_owner=True,
        data=["/var/lib/postfix", "/var/mail", "/var/spool/postfix"]),
    Service(
        "named", "bind9",
        setup="""sed -i 's/validation auto;/validation no; recursion no; notify no;/' \\
                     /etc/bind/named.conf.options
                 echo 'zone "shop.example" { type master; file "/var/lib/bind/db.shop";
                       allow-update { any; }; };' >>/etc/bind/named.conf.local
                 printf '%s\\n' '$TTL 60' '@ SOA ns root 1 60 60 60 60' '@ NS ns' \\
                     'ns A 10.99.0.1' >/var/lib/bind/db.shop""",
        store="""printf '%s\\n' "server $IP" 'zone shop.example' \\
                     "update add shop.example 60 TXT $WORD" send | nsupdate""",
        fetch="dig +short @$IP shop.example TXT",
        data=["/var/cache/bind", "/var/lib/bind"]),
]

# init knows nothing of these.
UNKNOWN = [
    Service(
        "mosquitto", "mosquitto mosquitto-clients",
        setup="printf 'listener 1883\\nallow_anonymous true\\n' >/etc/mosquitto/conf.d/shop.conf",
        store="mosquitto_pub -h $IP -q 1 --retain -t orders/$WORD -m $WORD",
        fetch="mosquitto_sub -h $IP -C 1 -W 5 -t orders/$WORD",
        data=["/var/lib/mosquitto"]),
    Service(
        "etcd", "etcd-server etcd-client",
        setup="""printf 'ETCD_%s_CLIENT_URLS=http://0.0.0.0:2379\\n' LISTEN ADVERTISE \\
                     >>/etc/default/etcd""",
        store="etcdctl --endpoints $IP:2379 put $WORD 1",
        fetch="etcdctl --endpoints $IP:2379 get $WORD",
        data=["/var/lib/etcd"]),
    Service(
        "influxdb", "influxdb", setup="",
        store=f"""{CURL} http://$IP:8086/query -d 'q=CREATE DATABASE shop'
                  {CURL} "http://$IP:8086/write?db=shop" -d "orders,word=$WORD count=1" """,
        fetch=f"{CURL} -G http://$IP:8086/query -d db=shop -d q=SELECT+*+FROM+orders",
        data=["/var/lib/influxdb"]),
    Service(
        "slapd", "slapd ldap-utils",
        setup="""systemctl start slapd
                 printf '%s\\n' 'dn: olcDatabase={1}mdb,cn=config' 'replace: olcRootPW' \\
                     'olcRootPW: secret' | ldapmodify -Y EXTERNAL -H ldapi:///""",
        store="""printf '%s\\n' "dn: ou=$WORD,dc=nodomain" 'objectClass: organizationalUnit' |
                     ldapadd -x -H ldap://$IP -D cn=admin,dc=nodomain -w secret""",
        fetch="ldapsearch -LLL -x -H ldap://$IP -b dc=nodomain",
        data=["/var/lib/ldap"]),
    Service(
        "vsftpd", "vsftpd",
        setup="""printf '%s=YES\\n' anonymous_enable write_enable anon_upload_enable \\
                     >>/etc/vsftpd.conf
                 install -d -o ftp /srv/ftp/incoming""",
        store=f"echo order | {CURL} -T - ftp://$IP/incoming/$WORD",
        fetch=f"{CURL} ftp://$IP/incoming/",
        data=["/srv/ftp"]),
    Service(
        "rsync", "rsync",
        # Only the program itself names this file.
        setup="""mkdir -p /data/drop
                 printf '%s\\n' [drop] path=/data/drop 'read only=no' uid=0 >/etc/rsyncd.conf""",
        store="rsync /etc/hostname rsync://$IP/drop/$WORD",
        fetch="rsync rsync://$IP/drop/",
        data=["/data/drop"]),
]


def install(hosts: list[Host], service: Service) -> None:
    """Installs the packages that this machine lacks, only in the test's machines. Their services
    start later, once they are configured."""
    files = download(Product(f"init/{service.unit}", tuple(service.packages.split()), ()))
    for host in hosts if files else []:
        for file in files:
            shutil.copy(file, host.path("/tmp"))
        host.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
        # The second try has the packages that others pre-depend on.
        host.sh("""dpkg -i --no-triggers /tmp/*.deb || dpkg -i --no-triggers /tmp/*.deb
                   rm /tmp/*.deb /usr/sbin/policy-rc.d""")
