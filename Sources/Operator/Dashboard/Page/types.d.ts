// The JSON that the page receives. The Swift types of the same names in Monitoring and Control define it.

type Health = "ok" | "degraded" | "unhealthy";
type Figure = number | null | undefined;
type Child = Node | string | number | false | null | undefined;

interface HostName { id: string; name?: string }
interface Verdict { health: Health; sentence: string }
interface Warning {
  code: string; health: Health; sentence: string; command: string;
  subject?: HostName; effect?: string; cause?: { code: string; host?: string };
}

interface PlayerConnections {
  good: number; fair: number; poor: number;
  rtt_median_seconds: number; rtt_high_seconds: number; resent_ratio: number;
}

interface Overview {
  network?: string; host?: string; verdict: Verdict; warnings: Warning[]; bridge?: Verdict;
  hosts?: { alive: number; suspect: number; dead: number };
  shards?: { maps: number; maps_owned: number; maps_held: number; shards: number; shards_full: number };
  play?: {
    online: number; waiting: number; frozen: number; shards_with_standby: number;
    doors: { host: HostName; players: number }[];
  };
  connections?: PlayerConnections;
  home?: { hosts: { host: HostName; role: string; lag_seconds?: number }[] };
}

interface HostLoad { cpu?: number; memory?: number; rtt?: number; traffic?: number }
interface LoadPoint { seconds: number; load: HostLoad }
interface Sparklines { id: string; cpu: Figure[]; memory: Figure[]; traffic: Figure[] }

interface HostRow {
  id: string; name: string; state: "alive" | "suspect" | "dead" | "left" | "revoked"; is_self: boolean;
  address?: string; roles: string[]; cores?: number; memory_bytes?: number; uplink_bits_per_second?: number;
  maps: number; fair_share?: number; load: HostLoad; loss_ratio?: number; note?: string;
  rating?: number; rating_reasons?: string; is_volunteer: boolean; contributor?: number;
  hours?: { player_seconds: number; contributor_seconds: number };
}

interface ShardRow {
  name: string; is_served: boolean; owner?: HostName; maps: number; replicas: number; replicas_wanted: number;
  players?: number; standbys?: HostName[]; why?: string;
}

interface Failover {
  shard: string; kind: "failover" | "move" | "outage"; from?: HostName; to?: HostName; players?: number;
  started_at: string; ended_at?: string; outage_seconds?: number; reason?: string;
}

interface CrashPlayer { character: number; name: string }
interface Crash {
  id: number; at: string; shard: string; host: HostName; trusted: boolean; was_serving: boolean; hung: boolean;
  signal?: number; exit_code?: number; input?: string; player?: CrashPlayer; place?: string; script?: string; label?: string;
  source?: string; function?: string; command?: string; backtrace: string[]; last_lines: string[]; core?: string; core_note?: string;
}
interface CrashMeasure { id: number; shard: string; player?: CrashPlayer; script?: string; since: string; until?: string }
interface CrashesReply { covers_all_hosts: boolean; crashes: Crash[]; measures: CrashMeasure[] }
interface ConsoleEntry {
  shard: string; host: HostName; at: string; first_at: string; count: number; is_error: boolean; was_serving: boolean; text: string;
}
interface ConsoleReply { covers_all_hosts: boolean; lines: ConsoleEntry[] }
interface EventReport { at: string; health: Health; text: string; code?: string }

interface Incident {
  id: number; at: string; host: HostName; rule: string; state: string; evidence: string[]; name?: string;
}

interface FirewallSummary {
  is_active: boolean; checked: number; held: number; quarantined: string[]; incidents: Incident[];
}

interface ClientRate { packets_per_second: number; bytes_per_second: number }

interface ClientsSummary {
  is_active: boolean; blocked: number;
  kinds: (ClientRate & { kind: string })[];
  sources: (ClientRate & { address: string; door: HostName; connections: number })[];
  connect: { door: HostName; good: number; fair: number; poor: number; resumed: number; files_failed: number }[];
  counts: { check: string; count: number }[];
  blocks: { subject: string; until: string; cause: string; door?: HostName }[];
  findings: {
    at: string; door: HostName; trusted: boolean; response: string; account?: number; address?: string; evidence: string;
  }[];
}

interface Outlook {
  resource: "players" | "cores" | "memory_bytes" | "cpu" | "memory"; host?: HostName;
  limit?: number; limit_basis?: string; reaches_limit_at?: string; peak: number; last_week_peak?: number;
  growth_per_week: number; weeks: number; past_error?: number; past: Figure[]; expected: Figure[];
}

interface ForecastReply { at: string; sentence: string; outlooks: Outlook[] }

interface PublicStatus {
  at: string; network?: string; state: "up" | "partial" | "down" | "unknown"; players?: number;
  shards: { name: string; up: boolean; players?: number }[]; last_interruption_at?: string;
}
