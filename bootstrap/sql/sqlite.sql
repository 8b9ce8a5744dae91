-- Tables in which the mesh tells how its hosts and maps are, for SQLite. docs/interfaces.md explains the columns.
-- mesh-summary makes them itself and brings older ones up to date; this file is for people, and for accounts that
-- may not create tables. No table of rAthena is ever touched.

CREATE TABLE IF NOT EXISTS p2p_schema (version INT NOT NULL PRIMARY KEY);

CREATE TABLE IF NOT EXISTS p2p_hosts (
  host_id CHAR(16) NOT NULL PRIMARY KEY,
  name VARCHAR(31) NOT NULL,
  account_id INT UNSIGNED NOT NULL DEFAULT 0,
  status VARCHAR(32) NOT NULL,
  cpu_info TEXT,
  memory_total BIGINT UNSIGNED,
  bandwidth_mbps INT UNSIGNED,
  last_check DATETIME(3) NOT NULL
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS p2p_maps (
  map_name VARCHAR(11) NOT NULL,
  host_id CHAR(16) NOT NULL,
  role VARCHAR(8) NOT NULL,
  shard VARCHAR(31) NOT NULL,
  epoch BIGINT UNSIGNED NOT NULL,
  status VARCHAR(32) NOT NULL,
  players INT UNSIGNED NOT NULL,
  load_avg FLOAT NOT NULL,
  last_update DATETIME(3) NOT NULL,
  PRIMARY KEY (map_name, host_id)
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS p2p_performance (
  host_id CHAR(16) NOT NULL,
  timestamp DATETIME(3) NOT NULL,
  cpu_usage FLOAT,
  memory_usage FLOAT,
  network_usage FLOAT,
  latency INT UNSIGNED,
  PRIMARY KEY (host_id, timestamp)
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS p2p_performance_hourly (
  host_id CHAR(16) NOT NULL,
  timestamp DATETIME(3) NOT NULL,
  cpu_usage FLOAT,
  memory_usage FLOAT,
  network_usage FLOAT,
  latency INT UNSIGNED,
  samples INT UNSIGNED NOT NULL,
  PRIMARY KEY (host_id, timestamp)
) WITHOUT ROWID;

REPLACE INTO p2p_schema (version) VALUES (1);

CREATE TABLE IF NOT EXISTS p2p_player_hours (
  account_id INT UNSIGNED NOT NULL,
  day DATE NOT NULL,
  host_id CHAR(16) NOT NULL,
  bridge_run CHAR(16) NOT NULL,
  player_seconds BIGINT UNSIGNED NOT NULL,
  PRIMARY KEY (account_id, day, host_id, bridge_run)
);
