// The API's answers, as far as the console reads them. /v1/openapi.json describes them in full.
// ConsoleViewsTest compares the two.

export type Health = "OK" | "WARN" | "ERROR";
export type Permission =
  | "OBSERVE"
  | "SEE_VOLUMES"
  | "CHANGE_VOLUMES"
  | "PURGE"
  | "LIMIT"
  | "ENROL"
  | "MAINTAIN"
  | "ADMINISTER"
  | "SEE_ACCESS"
  | "GRANT"
  | "SEE_AUDIT";
export type Tags = Record<string, string>;

export type Session = { role: string; name: string; projects: string[]; permissions: string[]; node: string };

export type Rate = "readIops" | "writeIops" | "readBytesPerSecond" | "writeBytesPerSecond";
export type Measure = Rate | "p99Ms";
export type Load = Record<Measure, number>;
export type LoadHistory = Record<Measure, (number | null)[]> & { firstMs: number; stepMs: number };

export type Problem = {
  severity: Health;
  code: string;
  detail: string;
  remedy: string;
  effect: string;
  items: string[];
};
export type Condition = { health: Health; problems: Problem[] };

export type Overview = Condition & {
  volumes: { total: number; attached: number; degraded: number; unserved: number; provisionedBytes: number };
  cluster: Cluster | null;
  levelling?: Levelling | null;
};
export type Cluster = {
  nodes: number;
  nodesUp: number;
  gateways: number;
  gatewaysUp: number;
  pgs: { total: number; healthy: number; degraded: number; unserved: number };
  advice: { finding: string; command: string; effect: string }[];
  mayFail: { nodes: string[]; neededNodes: string[]; zones: string[]; neededZones: string[] };
  space: {
    totalBytes: number;
    usedBytes: number;
    availableBytes: number;
    growthBytesPerDay: number | null;
    fullInMs: number | null;
    observedMs: number;
  };
  work: Work[];
  moreWork: number;
};
export type Work = {
  kind: string;
  pg: number;
  node: string | null;
  from: string | null;
  percent: number | null;
  leftBytes: number | null;
  secondsLeft: number | null;
  problem: string | null;
};

export type Levelling = {
  state: "ON" | "PAUSED" | "STOPPED";
  moving: Move[];
  waiting: number;
  leftBytes: number;
  secondsLeft: number | null;
};
export type Move = {
  placementGroup: number;
  fromNode: string;
  fromPath: string;
  toNode: string;
  toPath: string;
  bytes: number;
  leftBytes: number;
};
export type Pool = {
  name: string;
  deviceClass: string;
  replicas: number;
  domain: "NODE" | "RACK" | "ZONE";
  leadingZone: string | null;
  placementGroups: number;
  ready: boolean;
  maxBytes: number | null;
  totalBytes: number | null;
  freeBytes: number | null;
  provisionedBytes: number;
};

/** What all views of a volume have. */
export type AnyVolume = {
  id: number;
  name: string;
  sizeBytes: number;
  allocatedBytes: number | null;
  snapshots: number;
};
export type FoundVolume = AnyVolume & {
  project: string;
  tags: Tags;
  state: string;
  health: Health;
  gateways: string[];
  orderedAt: string[];
  hosts?: string[];
  load: Load | null;
};
export type FoundVolumes = { total: number; matching: number; allocatedAgeMs: number | null; volumes: FoundVolume[] };
export type Trashed = AnyVolume & { trashedAtMs: number; untilMs: number };
export type Volume = AnyVolume & {
  state: string;
  createdAtMs: number;
  pool?: string;
  strictReads: boolean;
  resizingToBytes: number | null;
  attachments: Attachment[];
  exports: NbdExport[];
  hosts?: HostOrder[];
  limits: Limits;
  labels: Labels;
  schedule: Schedule | null;
  parent: { volume: string; snapshot: string | null; flattening: boolean } | null;
};
export type Labels = { project: string; tags: Tags };
export type Limits = Record<Rate, number> & { burstMs: number };
export type Schedule = { rules: { everyMs: number; keepMs: number }[] };
export type Mode = "READ_WRITE" | "READ_ONLY" | "SHARED";
export type NbdExport = { gateway: string; mode: Mode; nbdUris: string[] };
export type Attachment = NbdExport & {
  host: string;
  state: string;
  ageMs: number;
  expiresInMs: number;
  migration: { from: string; to: string; leftMs: number } | null;
  nqn?: string;
};
export type HostOrder = { volume: string; host: string; mode: Mode; namespace: string; paths: HostPath[] };
export type HostPath = {
  gateway: string;
  nvmeUris: string[];
  state: "OPTIMIZED" | "NON_OPTIMIZED" | "INACCESSIBLE" | null;
  connected: boolean;
};

export type Tree = {
  complete: boolean;
  totalBytes: number;
  sharedBytes: number;
  cloneBytes: number;
  moreClones: number;
  entries: TreeEntry[];
};
export type TreeEntry = {
  key: string;
  parent: string | null;
  kind: "SNAPSHOT" | "HEAD" | "CLONE";
  id: number;
  name: string;
  createdAtMs: number;
  bytes: number | null;
  trashed: boolean;
  scheduled: boolean;
  protection: { untilTakenAway: boolean; lockedUntilMs: number };
};

export type Explanation = { writes: TimeSpent; reads: TimeSpent; hints: string[]; missing: string[] };
export type TimeSpent = {
  perSecond: number;
  meanMs: number;
  p99Ms: number;
  shared: boolean;
  places: { node: string; dir: string; stage: string; meanMs: number; share: number }[];
};

export type Members = { metaNodes: string[]; nodes: StorageNode[]; outage: Outage | null };
export type Outage = { detail: string; remedy: string };

export type Topology = { nodes: PlacedNode[] };
export type PlacedNode = {
  node: StorageNode;
  metaLeader: boolean;
  mayFail: boolean;
  leaders: number;
  load: Load | null;
  remedy: string;
  disks: PlacedDisk[];
};
export type StorageNode = {
  name: string;
  httpAddress: string;
  zone: string;
  rack: string;
  state: "UP" | "DOWN";
  lastSeenMs: number;
  duty: string;
  maintenanceLeftMs: number;
  replicas: number;
};
export type PlacedDisk = { disk: Disk; leaders: number; fill: "OK" | "NEAR_FULL" | "FULL"; slow: boolean };
export type Disk = {
  node: string;
  id: string | null;
  path: string;
  device: string;
  deviceClass?: string | null;
  state: string;
  reason: string;
  draining: boolean;
  replicas: number;
  stuck: string | null;
  capacityBytes: number;
  usedBytes: number;
  availableBytes: number;
};

export type Project = {
  name: string;
  quota: {
    maxBytes: number;
    maxVolumes: number;
    maxSnapshots: number;
    maxTrashBytes?: number;
    maxLockMs?: number;
    maxBytesInPools?: Record<string, number>;
  };
  use: { bytes: number; volumes: number; snapshots: number };
  trashBytes: number | null;
  bytesInPools?: Record<string, number> | null;
};
export type Gateway = {
  name: string;
  host: string;
  nbdUris: string[];
  nvmeUris?: string[];
  state: "UP" | "DOWN";
  volumes: string[];
};
export type Access = {
  id: string;
  kind: "KEY" | "TOKEN" | "CODE";
  role: string;
  name: string;
  projects: string[];
  ordersOf?: string;
  backups?: boolean;
  expiresAtMs: number;
};
export type AuditRecord = {
  number: number;
  event: { timeMs: number } & Record<
    "actor" | "role" | "address" | "action" | "detail" | "target" | "project" | "outcome",
    string
  >;
};
export type FoundRecords = { records: AuditRecord[]; next: number | null };

export type BackupStore = { name: string; writable: boolean };
export type BackupSummary = { workers: string[]; stores: number; withBackups: number; withoutBackups: number };
export type BackupRule = { everyMs: number; keepMs: number; lock: boolean };
export type Backup = { number: number; takenAtMs: number; dataBytes: number; damaged: boolean };
export type JobProgress = { doneBytes: number; totalBytes: number; leftMs: number | null };
export type JobProblem = { message: string; remedy: string };
export type Job = { store: string; progress: JobProgress | null; problem: JobProblem | null };
export type Chain = Job & {
  id: string;
  volume: string;
  state: "SCHEDULED" | "DEMOTED" | "ENDED" | "REMOVING";
  rules: BackupRule[];
  together: string[];
  backups: number;
  newest: Backup | null;
  backingUp: boolean;
  late: boolean;
  successor: string | null;
  upkeepProblem: JobProblem | null;
};
export type Unprotected = { volume: string; project: string; sizeBytes: number; scheduled: boolean };
export type Restore = Job & { id: number; volume: string; takenAtMs: number; state: "RUNNING" | "DONE" | "FAILED" };
export type Standby = Job & {
  id: number;
  state: "FOLLOWING" | "OPENING" | "SUSPENDED";
  late: boolean;
  volumes: Member[];
};
export type Member = { volume: string; holds: { takenAtMs: number; last: boolean } | null };
export type Promotion = { volumes: Member[]; caughtUp: boolean };
export type VolumeBackups = { chains: Chain[]; standby: Standby | null; restore: Restore | null };
