// The known databases. The scheduler asks databases.ts and servers.ts, and simulations derive their facts from this table.

export interface DatabaseRow {
  /** The name of the database's family. Servers of one family use the same files. */
  readonly family: string
  /** The port to which clients connect. */
  readonly port?: number
  /** Set if the servers can form a cluster. */
  readonly canCluster?: true
  /** A pattern for the names of the database's images, without a publisher or a tag. */
  readonly images: string
  /** The mount points that hold its data. Folders for dumps, logs and settings are not among them. */
  readonly folders: RegExp
  /**
   * Matches the mount points at which a writable mount shows that an image of any name is this database, such as one
   * that a project builds.
   */
  readonly recognizedAt?: RegExp
  /** The usual data directories that lie below a mount point in `folders`. */
  readonly directories?: ReadonlyArray<string>
  /** The variable and the flag that choose another data directory. */
  readonly variable?: string
  readonly flag?: RegExp
  /** The programs that run the database's server. `clients` are those that never do. */
  readonly servers: RegExp
  readonly clients?: RegExp
  /** Set if two servers on one folder only replace each other's dumps, and do not corrupt them. */
  readonly canShare?: true
}

const mysql = {
  family: "mysql",
  port: 3306,
  flag: /--datadir/,
  servers: /^(mysqld|mariadbd)([-_]safe)?$/,
  clients: /^(mysql|mariadb)(-?(admin|dump|pump|check|import|binlog|sh|backup))?$|^(maria|xtra)backup$|^mydumper$/,
}

/**
 * The known databases. For an image or a mount point, the first row that matches applies; for a server's name, the
 * last.
 */
export const databaseTable: ReadonlyArray<DatabaseRow> = [
  {
    family: "postgres",
    port: 5432,
    images: "postgres|postgresql|postgis|pgvector|pgvecto-rs|timescaledb|timescaledb-ha",
    folders:
      /^\/(var\/lib|bitnami)\/postgresql(\/\d+)?(\/(data|pgdata|docker|main))*$|^\/home\/postgres\/pgdata(\/data)?$/,
    recognizedAt: /^\/var\/lib\/postgresql(\/|$)/,
    directories: ["/var/lib/postgresql/data", "/bitnami/postgresql/data", "/home/postgres/pgdata/data"],
    variable: "PGDATA",
    // In Debian's layout, as in Supabase's image, -D names only the folder of the settings.
    flag: /-D(?! \/etc\/postgresql\b)|--pgdata|data_directory/,
    servers: /^(postgres|postmaster|pg_ctl|pg_ctlcluster|patroni)$/,
    clients: /^(psql|pg_(dump|dumpall|restore|basebackup|isready|receivewal|archivecleanup)|pgbench|\w+(db|user))$/,
  },
  {
    ...mysql,
    images: "linuxserver/mariadb",
    folders: /^\/config(\/databases)?$/,
    directories: ["/config/databases"],
  },
  {
    ...mysql,
    images: "mysql|mysql-server|mariadb|percona|percona-server",
    folders: /^\/(var\/lib|bitnami)\/(mysql|mariadb)(\/data)?$/,
    recognizedAt: /^\/var\/lib\/mysql(\/|$)/,
    directories: ["/bitnami/mysql/data", "/bitnami/mariadb/data"],
  },
  {
    family: "mssql",
    port: 1433,
    images: "mssql/(rhel/)?server",
    folders: /^\/var\/opt\/mssql(\/data)?$/,
    recognizedAt: /^\/var\/opt\/mssql(\/|$)/,
    directories: ["/var/opt/mssql/data"],
    servers: /^(sqlservr|launch_sqlservr\.sh)$/,
    clients: /^(sqlcmd|bcp)$/,
  },
  {
    family: "mongo",
    port: 27017,
    images: "mongo|mongodb|mongodb-community-server|percona-server-mongodb",
    folders: /^\/data\/db$|^\/(var\/lib|bitnami)\/mongodb(\/data)?$/,
    directories: ["/bitnami/mongodb/data"],
    flag: /--dbpath/,
    servers: /^mongod$/,
    clients: /^mongo(s|sh|dump|restore|export|import|stat|top)?$/,
  },
  {
    family: "redis",
    port: 6379,
    images: "redis|redis-stack|redis-stack-server|valkey|keydb",
    folders: /^\/data$|^\/(var\/lib|bitnami)\/(redis|valkey)(\/data)?$/,
    directories: ["/bitnami/redis/data", "/bitnami/valkey/data"],
    flag: /--dir/,
    servers: /^(redis|redis-stack|valkey|keydb)-server$/,
    clients: /^(redis|valkey|keydb)-(cli|benchmark|sentinel)$/,
    canShare: true,
  },
  {
    family: "rabbitmq",
    port: 5672,
    canCluster: true,
    images: "rabbitmq",
    folders: /^\/(var\/lib|bitnami)\/rabbitmq(\/data|\/mnesia)?$/,
    directories: ["/var/lib/rabbitmq/mnesia", "/bitnami/rabbitmq/mnesia"],
    variable: "RABBITMQ_MNESIA_DIR",
    servers: /^rabbitmq-server$/,
    clients: /^rabbitmq(ctl|admin|-diagnostics|-plugins)$/,
  },
  {
    family: "kafka",
    port: 9092,
    canCluster: true,
    images: "kafka|cp-kafka",
    folders: /^\/(var\/lib|bitnami)\/kafka(\/data)?$/,
    directories: ["/var/lib/kafka/data", "/bitnami/kafka/data"],
    variable: "KAFKA_LOG_DIRS",
    servers: /^kafka-server-start(\.sh)?$/,
    clients: /^kafka-(topics|configs|acls|console-\w+)(\.sh)?$/,
  },
  {
    family: "zookeeper",
    canCluster: true,
    images: "zookeeper",
    folders: /^\/data$|^\/(var\/lib|bitnami)\/zookeeper(\/data)?$/,
    variable: "ZOO_DATA_DIR",
    servers: /^zkServer\.sh$/,
    clients: /^zkCli\.sh$/,
  },
  {
    family: "etcd",
    canCluster: true,
    images: "etcd",
    folders: /^\/etcd-data$|^\/(var\/lib|bitnami)\/etcd(\/data)?$/,
    variable: "ETCD_DATA_DIR",
    flag: /--data-dir/,
    servers: /^etcd$/,
    clients: /^etcdctl$/,
  },
  {
    family: "elasticsearch",
    port: 9200,
    canCluster: true,
    images: "elasticsearch|opensearch",
    folders: /^\/usr\/share\/(elastic|open)search\/data$|^\/(var\/lib|bitnami)\/elasticsearch(\/data)?$/,
    variable: "path.data",
    flag: /-Epath\.data/,
    servers: /^(elasticsearch|opensearch|eswrapper)$/,
    clients: /^elasticsearch-(certutil|keystore|plugin|users)$/,
  },
  {
    family: "meilisearch",
    images: "meilisearch",
    folders: /^\/meili_data$/,
    variable: "MEILI_DB_PATH",
    flag: /--db-path/,
    servers: /^meilisearch$/,
  },
  {
    family: "solr",
    canCluster: true,
    images: "solr",
    folders: /^\/var\/solr(\/data)?$/,
    directories: ["/var/solr/data"],
    servers: /^solr-(foreground|precreate|create|demo)$/,
  },
  {
    family: "clickhouse",
    canCluster: true,
    images: "clickhouse|clickhouse-server",
    folders: /^\/(var\/lib|bitnami)\/clickhouse(\/data)?$/,
    servers: /^clickhouse-server$/,
    clients: /^clickhouse-(client|backup)$/,
  },
  {
    family: "influxdb",
    images: "influxdb",
    folders: /^\/(var\/lib|bitnami)\/influxdb\d?(\/data)?$/,
    flag: /--data-dir/,
    servers: /^influxd$/,
    clients: /^influx$/,
  },
  {
    family: "prometheus",
    images: "prometheus",
    folders: /^\/prometheus(\/data)?$/,
    flag: /--storage\.tsdb\.path/,
    servers: /^prometheus$/,
    clients: /^promtool$/,
  },
  {
    family: "cassandra",
    canCluster: true,
    images: "cassandra",
    folders: /^\/(var\/lib|bitnami)\/cassandra(\/data)?$/,
    servers: /^cassandra$/,
    clients: /^(cqlsh|nodetool)$/,
  },
  { family: "couchdb", canCluster: true, images: "couchdb", folders: /^\/opt\/couchdb\/data$/, servers: /^couchdb$/ },
  {
    family: "cockroach",
    canCluster: true,
    images: "cockroach",
    folders: /^\/cockroach\/cockroach-data$/,
    flag: /--store(?:=path)?/,
    // The entrypoint of CockroachDB's image takes these words as subcommands.
    servers: /^start(-single-node)?$/,
    clients: /^(sql|init|cert|node)$/,
  },
  {
    family: "neo4j",
    images: "neo4j",
    folders: /^\/data$/,
    servers: /^neo4j$/,
    clients: /^cypher-shell$/,
  },
]

/** Cron daemons and dump programs. They count only in commands: an image with such a name may be a server too. */
export const helperPrograms =
  /^(crond?|crontab|anacron|supercronic|go-crond?|(pg_?|mysql|mariadb-|mongo)?dump(all)?(\.sh)?)$/

/** Images and programs that work on the files of others: backup programs, exporters and file browsers. */
export const fileTools =
  /backup|backrest|restic|borg|kopia|duplica(ti|cy|ity)|rclone|rsync|barman|wal-?g\b|exporter|filebrowser|syncthing/
