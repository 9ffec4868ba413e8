// Generated from /v1/openapi.json by ConsoleViewsTest with -Dmirach.generate=true. Do not edit.

export * from "./parts.js";

export type Access = {
  id: string;
  kind: AccessKind;
  role: Role;
  name: string;
  projects: string[];
  expiresAtMs: number;
  outdated: boolean;
  ordersOf?: string | null;
  backups?: boolean | null;
};
export type AccessKind = "KEY" | "TOKEN" | "CODE" | "DISABLED";
export type AdviceItem = {
  severity: Health;
  finding: string;
  command: string;
  effect: string;
};
export type Attachment = {
  volume: string;
  epoch: number;
  mode: AttachmentMode;
  gateway: string;
  host: string;
  state: AttachmentState;
  grantedAtMs: number;
  ageMs: number;
  expiresInMs: number;
  revokedBecause: string;
  migration?: AttachmentMigration | null;
  nbdUris: string[];
  nqn?: string | null;
};
export type AttachmentMigration = {
  from: string;
  to: string;
  leftMs: number;
};
export type AttachmentMode = "READ_WRITE" | "READ_ONLY" | "SHARED";
export type AttachmentState = "PENDING" | "LIVE" | "RELEASING";
export type AuditEvent = {
  timeMs: number;
  actor: string;
  role: Role;
  address: string;
  action: string;
  detail: string;
  target: string;
  project: string;
  outcome: string;
};
export type AuditRecord = {
  number: number;
  event: AuditEvent;
  previous: string;
  hash: string;
  copy?: AuditRecordCopy | null;
  intact?: boolean;
};
export type AuditRecordCopy = {
  of: number;
  projectRemoved: boolean;
};
export type Backup = {
  number: number;
  takenAtMs: number;
  sizeBytes: number;
  dataBytes: number;
  addedBytes: number;
  lockedUntilMs: number;
  verifiedAtMs: number;
  damaged: boolean;
};
export type BackupId = {
  chain: string;
  number: number;
};
export type BackupPolicy = {
  name: string;
  project?: string | null;
  tag?: string | null;
  exceptTag?: string | null;
  store: string;
  rules: BackupRule[];
  keepDeletedMs?: number | null;
};
export type BackupPolicyBlocked = {
  volume: string;
  problem: BackupProblem;
  unscheduled: boolean;
};
export type BackupProblem = {
  code: string;
  message: string;
  remedy: string;
};
export type BackupRule = {
  everyMs: number;
  keepMs: number;
  lock?: boolean;
};
export type BackupStore = {
  name: string;
  address: string;
  id: string;
  writable: boolean;
  locks: boolean;
  writeProblem?: BackupProblem | null;
};
export type BackupSummary = {
  workers: string[];
  stores: number;
  withBackups: number;
  withoutBackups: number;
  standbys: number;
};
export type Chain = {
  id: string;
  store: string;
  volume: string;
  volumeId: number;
  project: string;
  key: string;
  state: ChainState;
  begunAtMs: number;
  rules: BackupRule[];
  together: string[];
  backups: number;
  newest?: Backup | null;
  lastNumber: number;
  backingUp: boolean;
  late: boolean;
  successor?: string | null;
  upkeep: boolean;
  progress?: JobProgress | null;
  upkeepProgress?: JobProgress | null;
  problem?: BackupProblem | null;
  upkeepProblem?: BackupProblem | null;
  policies: string[];
  grace?: RetentionGrace | null;
  expiring?: Expiring | null;
  damaged: number[];
  keepDeletedMs?: number | null;
  expiresFromMs?: number | null;
};
export type ChainState = "SCHEDULED" | "DEMOTED" | "ENDED" | "REMOVING";
export type Choice = {
  backup: BackupId;
  takenAtMs: number;
  volume: string;
  identity?: string | null;
  together: BackupId[];
  complete: boolean;
  warnings: string[];
};
export type Cluster = {
  metaLeader?: string | null;
  nodes: number;
  nodesUp: number;
  gateways: number;
  gatewaysUp: number;
  pgs: StatusPgCounts;
  advice: AdviceItem[];
  mayFail: OverviewMayFail;
  space: OverviewSpace;
  work: Work[];
  moreWork: number;
};
export type ClusterEvent = {
  number: number;
  timeMs: number;
  firstTimeMs: number;
  count: number;
  severity: ClusterEventSeverity;
  kind: ClusterEventKind;
  code: string;
  subject: string;
  message: string;
};
export type ClusterEventKind = "HEALTH" | "NODE" | "DISK" | "REPAIR";
export type ClusterEventSeverity = "INFO" | "WARN" | "ERROR";
export type DfFill = "OK" | "NEAR_FULL" | "FULL";
export type Disk = {
  node: string;
  id?: string | null;
  path: string;
  device: string;
  state: DiskState;
  reason: string;
  draining: boolean;
  replicas: number;
  leaving: number;
  stuck?: string | null;
  capacityBytes: number;
  usedBytes: number;
  availableBytes: number;
  deviceClass: string;
  liveBytes: number;
  usable?: UsableSpace | null;
};
export type DiskState = "SERVING" | "OPENING" | "FAILED" | "MISSING" | "STOPPED" | "UNUSED" | "UNKNOWN";
export type Doubt = {
  cause: DoubtCause;
  markedIn: number;
  writer?: string | null;
};
export type DoubtCause = "ONE_REPLICA" | "CLUSTER_RECOVERED" | "PG_RECOVERED" | "HALF_RESTORED" | "PG_EMPTIED";
export type EndedExport = {
  volume: string;
  reason: string;
};
export type Expiring = {
  volume: string;
  count: number;
  total: number;
  oldestMs: number;
  newestMs: number;
};
export type Explanation = {
  volume: string;
  writes: TimeSpent;
  reads: TimeSpent;
  hints: string[];
  missing: string[];
  slowRequests: ExplanationSlow[];
};
export type ExplanationSlow = {
  gateway: string;
  request: SlowRequest;
  waited: string;
};
export type FoundEvents = {
  events: ClusterEvent[];
  next?: number | null;
};
export type FoundRecords = {
  records: AuditRecord[];
  next?: number | null;
};
export type FoundVolume = {
  id: number;
  name: string;
  project: string;
  tags: Record<string, string>;
  sizeBytes: number;
  allocatedBytes?: number | null;
  state: VolumeState;
  health: Health;
  snapshots: number;
  gateways: string[];
  orderedAt: string[];
  createdAtMs: number;
  load?: Load | null;
  hosts: string[];
};
export type FoundVolumes = {
  total: number;
  matching: number;
  allocatedAgeMs?: number | null;
  volumes: FoundVolume[];
};
export type Gateway = {
  name: string;
  host: string;
  nbdUris: string[];
  state: GatewayState;
  lastSeenMs: number;
  volumes: string[];
  ended: EndedExport[];
  httpAddress?: string | null;
  nvmeUris: string[];
  canAuthenticateHosts?: boolean;
};
export type GatewayState = "UP" | "DOWN";
export type Grant = {
  role: Role;
  name: string;
  projects: string[];
  hosts: string[];
  expiresAtMs: number;
  ordersOf?: string | null;
  lifeMs?: number | null;
  backups?: boolean | null;
};
export type Health = "OK" | "WARN" | "ERROR";
export type HostOrder = {
  volume: string;
  host: string;
  mode: AttachmentMode;
  subsystem: string;
  namespace: string;
  addresses: string[];
  paths: HostPath[];
  authenticated?: boolean;
};
export type HostPath = {
  gateway: string;
  gatewayHost: string;
  nvmeUris: string[];
  holds: boolean;
  state?: PathState | null;
  connected: boolean;
};
export type JobProgress = {
  worker: string;
  doneBytes: number;
  totalBytes: number;
  leftMs?: number | null;
};
export type Join = {
  grant: Grant;
  trust: Trust;
  certificate: string;
  endpoints: string[];
};
export type Labels = {
  project?: string;
  tags?: Record<string, string>;
};
export type LayoutLevelling = "ON" | "PAUSED" | "STOPPED";
export type Levelling = {
  state: LayoutLevelling;
  moving: LevellingMoving[];
  waiting: number;
  leftBytes: number;
  secondsLeft?: number | null;
};
export type LevellingMoving = {
  placementGroup: number;
  fromNode: string;
  fromPath: string;
  toNode: string;
  toPath: string;
  bytes: number;
  leftBytes: number;
};
export type Limits = {
  readIops: number;
  writeIops: number;
  readBytesPerSecond: number;
  writeBytesPerSecond: number;
  burstMs: number;
};
export type Load = {
  readIops: number;
  writeIops: number;
  readBytesPerSecond: number;
  writeBytesPerSecond: number;
  p99Ms: number;
};
export type LoadHistory = {
  firstMs: number;
  stepMs: number;
  readIops: (number | null)[];
  writeIops: (number | null)[];
  readBytesPerSecond: (number | null)[];
  writeBytesPerSecond: (number | null)[];
  p99Ms: (number | null)[];
};
export type Members = {
  clusterId?: string | null;
  initialised: boolean;
  metaLeader?: string | null;
  mapVersion: number;
  metaNodes: string[];
  nodes: StorageNode[];
  outage?: Outage | null;
};
export type NbdExport = {
  volume: string;
  gateway: string;
  mode: AttachmentMode;
  nbdUris: string[];
};
export type NodeDutyState = "JOINING" | "IN_SERVICE" | "DRAINING";
export type NodeSummaryState = "UP" | "DOWN";
export type Outage = {
  ageMs: number;
  detail: string;
  remedy: string;
};
export type Overview = {
  health: Health;
  problems: Problem[];
  load?: Load | null;
  volumes: OverviewVolumes;
  cluster?: Cluster | null;
  levelling?: Levelling | null;
};
export type OverviewMayFail = {
  nodes: string[];
  neededNodes: string[];
  zones: string[];
  neededZones: string[];
};
export type OverviewSpace = {
  totalBytes: number;
  usedBytes: number;
  availableBytes: number;
  growthBytesPerDay?: number | null;
  fullInMs?: number | null;
  observedMs: number;
  usable?: UsableSpace | null;
};
export type OverviewVolumes = {
  total: number;
  attached: number;
  degraded: number;
  unserved: number;
  provisionedBytes: number;
};
export type OverviewWorkKind = "REPAIR" | "MOVE" | "PROOF" | "SCRUB";
export type Parent = {
  volume: string;
  snapshot?: string | null;
  flattening: boolean;
};
export type PathState = "OPTIMIZED" | "NON_OPTIMIZED" | "INACCESSIBLE";
export type Permission =
  | "PUBLIC"
  | "LOCATE"
  | "OBSERVE"
  | "SEE_VOLUMES"
  | "CHANGE_VOLUMES"
  | "PURGE"
  | "USE_BLOCKS"
  | "LIMIT"
  | "SEE_CAPACITY"
  | "ENROL"
  | "RENEW_TOKEN"
  | "MAINTAIN"
  | "ADMINISTER"
  | "SEE_ACCESS"
  | "GRANT"
  | "LOG_OUT"
  | "CLOSE"
  | "SEE_AUDIT"
  | "VERIFY_AUDIT"
  | "AT_THE_NODE"
  | "OFFER"
  | "FOLLOW_TRUST"
  | "RENEW"
  | "REPLICATE"
  | "ENTER"
  | "OPEN_CONSOLE"
  | "SEE_ERASURES"
  | "RUN_BACKUPS";
export type Pg = {
  id: number;
  raftGroupId: string;
  state: PgCondition;
  leader?: string | null;
  term: number;
  appliedIndex: number;
  members: PgMember[];
  move?: PgMove | null;
  scrub: PgScrub;
  recovery?: PgRecovery | null;
  pool?: string | null;
  liveBytes?: number | null;
};
export type PgBackfill = {
  round: number;
  doneBytes: number;
  totalBytes: number;
  bytesPerSecond: number;
  secondsLeft: number;
  problem?: string | null;
};
export type PgCondition = "CREATING" | "HEALTHY" | "DEGRADED" | "UNSERVED" | "RECOVERING";
export type PgDamage = {
  blocks: number;
  repairedBlocks: number;
  beyondRepair?: string | null;
};
export type PgMember = {
  node: string;
  dataDir: string;
  role: string;
  appliedIndex: number;
  lagEntries: number;
  needsBackfill: boolean;
  backfill?: PgBackfill | null;
  lostBecause?: string | null;
  incoming: boolean;
  damage: PgDamage;
  unproven?: PgUnproven | null;
};
export type PgMove = {
  from: string;
  to: string;
  reason: ReplicaMoveReason;
};
export type PgRecovery = {
  orderedAtMs: number;
  survivor: string;
  appliedIndex: number;
  newestIndex: number;
  discards: boolean;
  leftOn: string[];
};
export type PgScrub = {
  doneAtMs: number;
  ordered: boolean;
  percent?: number | null;
  finding?: string | null;
};
export type PgUnproven = {
  doneBytes: number;
  totalBytes: number;
};
export type PlacedDisk = {
  disk: Disk;
  leaders: number;
  fill: DfFill;
  slow: boolean;
};
export type PlacedNode = {
  node: StorageNode;
  metaLeader: boolean;
  mayFail: boolean;
  leaders: number;
  load?: Load | null;
  remedy: string;
  disks: PlacedDisk[];
};
export type PolicyState = {
  policy: BackupPolicy;
  volumes: number;
  backedUp: number;
  ownSchedule: number;
  blocked: number;
  problems: BackupPolicyBlocked[];
};
export type Pool = {
  name: string;
  deviceClass: string;
  replicas: number;
  domain: PoolDomain;
  leadingZone?: string | null;
  placementGroups: number;
  followsDisks: boolean;
  stripes?: number | null;
  ready: boolean;
  maxBytes?: number | null;
  totalBytes?: number | null;
  freeBytes?: number | null;
  provisionedBytes: number;
};
export type PoolDomain = "NODE" | "RACK" | "ZONE";
export type Problem = {
  severity: Health;
  code: string;
  detail: string;
  remedy: string;
  effect: string;
  items: string[];
};
export type Project = {
  name: string;
  quota: ProjectQuota;
  use: ProjectUse;
  trashBytes?: number | null;
  bytesInPools?: Record<string, number> | null;
};
export type ProjectQuota = {
  maxBytes: number;
  maxVolumes: number;
  maxSnapshots: number;
  maxTrashBytes?: number | null;
  maxLockMs?: number | null;
  maxBytesInPools?: Record<string, number> | null;
};
export type ProjectUse = {
  bytes: number;
  volumes: number;
  snapshots: number;
};
export type Promotion = {
  volumes: StandbyMember[];
  caughtUp: boolean;
  warnings: string[];
};
export type Protection = {
  untilTakenAway: boolean;
  lockedUntilMs: number;
};
export type ReplicaMoveReason = "DRAIN" | "AWAY" | "GONE" | "REBALANCE";
export type Reservations = {
  type?: ReservationsType | null;
  registrants: ReservationsRegistrant[];
};
export type ReservationsRegistrant = {
  host: string;
  key: string;
  holds: boolean;
};
export type ReservationsType =
  | "WRITE_EXCLUSIVE"
  | "EXCLUSIVE_ACCESS"
  | "WRITE_EXCLUSIVE_REGISTRANTS_ONLY"
  | "EXCLUSIVE_ACCESS_REGISTRANTS_ONLY"
  | "WRITE_EXCLUSIVE_ALL_REGISTRANTS"
  | "EXCLUSIVE_ACCESS_ALL_REGISTRANTS";
export type Restore = {
  id: number;
  volume: string;
  project: string;
  store: string;
  backup: BackupId;
  takenAtMs: number;
  state: RestoreState;
  progress?: JobProgress | null;
  problem?: BackupProblem | null;
  choice?: Choice | null;
};
export type RestoreState = "RUNNING" | "DONE" | "FAILED";
export type RetentionGrace = {
  previous: RetentionGracePrevious[];
};
export type RetentionGracePrevious = {
  rules: SnapshotScheduleRule[];
  changedAtMs: number;
  untilMs: number;
};
export type Role =
  | "viewer"
  | "operator"
  | "admin"
  | "project-user"
  | "project-admin"
  | "platform"
  | "auditor"
  | "node"
  | "gateway"
  | "client"
  | "local"
  | "anyone"
  | "stranger";
export type Schedule = {
  rules: SnapshotScheduleRule[];
  grace?: RetentionGrace | null;
};
export type SchedulePreview = {
  expiring: Expiring[];
  graceUntilMs?: number | null;
  separated: string[];
  unscheduled: string[];
  undo: string[];
};
export type Session = {
  role: Role;
  name: string;
  projects: string[];
  permissions: string[];
  expiresAtMs: number;
  node: string;
};
export type SlotMove = {
  volume: string;
  reason: SlotMovesReason;
  stage: SlotMovesStage;
  fromGroup: number;
  toGroup: number;
  slots: number;
  bytes: number;
  leftBytes: number;
};
export type SlotMoves = {
  moving: SlotMove[];
  poolChanges: number;
  retiringGroups: number[];
};
export type SlotMovesReason = "POOL_CHANGE" | "REBALANCE" | "RETIREMENT";
export type SlotMovesStage = "COPYING" | "SWITCHING" | "CLEANING" | "DIFFERS";
export type SlowRequest = {
  volumeId: number;
  operation: string;
  bytes: number;
  endedAtMs: number;
  tookMs: number;
  queuedMs: number;
  visits: SlowRequestVisit[];
  others: number;
};
export type SlowRequestVisit = {
  node: string;
  outcome: string;
  tries: number;
  ms: number;
};
export type SnapshotScheduleRule = {
  everyMs: number;
  keepMs: number;
};
export type SsoLogin = {
  url: string;
  verifier: string;
  state?: string | null;
  device?: SsoLoginDevice | null;
};
export type SsoLoginDevice = {
  userCode: string;
  deviceCode: string;
  intervalMs: number;
  validForMs: number;
};
export type SsoOffer = {
  offered: boolean;
};
export type SsoToken = {
  token?: string | null;
  access?: Join | null;
  slowDown: boolean;
};
export type Standby = {
  id: number;
  store: string;
  state: StandbyState;
  volumes: StandbyMember[];
  late: boolean;
  progress?: JobProgress | null;
  problem?: BackupProblem | null;
  choices: Choice[];
};
export type StandbyHeld = {
  number: number;
  takenAtMs: number;
  snapshot: string;
  last: boolean;
};
export type StandbyMember = {
  volume: string;
  project: string;
  chain: string;
  holds?: StandbyHeld | null;
};
export type StandbyState = "FOLLOWING" | "OPENING" | "SUSPENDED";
export type StatusCopying = {
  replicas: number;
  waiting: number;
  doneBytes: number;
  leftBytes: number;
  secondsLeft: number;
};
export type StatusPgCounts = {
  total: number;
  healthy: number;
  degraded: number;
  unserved: number;
  copying?: StatusCopying | null;
};
export type StorageNode = {
  name: string;
  nativeAddress: string;
  httpAddress: string;
  zone: string;
  rack: string;
  labels: Record<string, string>;
  state: NodeSummaryState;
  lastSeenMs: number;
  dataDirs: number;
  duty: NodeDutyState;
  maintenanceLeftMs: number;
  replicas: number;
};
export type TimeSpent = {
  perSecond: number;
  meanMs: number;
  p99Ms: number;
  places: TimeSpentPlace[];
  shared: boolean;
};
export type TimeSpentPlace = {
  node: string;
  dir: string;
  stage: string;
  meanMs: number;
  share: number;
};
export type Topology = {
  nodes: PlacedNode[];
};
export type Trashed = {
  id: number;
  name: string;
  sizeBytes: number;
  allocatedBytes?: number | null;
  snapshots: number;
  trashedAtMs: number;
  untilMs: number;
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
  parent?: string | null;
  kind: TreeKind;
  id: number;
  name: string;
  createdAtMs: number;
  sizeBytes: number;
  bytes?: number | null;
  trashed: boolean;
  scheduled: boolean;
  protection: Protection;
};
export type TreeKind = "SNAPSHOT" | "HEAD" | "CLONE";
export type Trust = {
  version: number;
  clusterId: string;
  closed: boolean;
  authority: string;
  grants: Record<string, Grant>;
};
export type Unprotected = {
  volume: string;
  project: string;
  sizeBytes: number;
  scheduled: boolean;
  problem?: BackupProblem | null;
};
export type UsableSpace = {
  totalBytes: number;
  liveBytes: number;
  freeBytes: number;
};
export type Volume = {
  id: number;
  name: string;
  sizeBytes: number;
  extentBytes: number;
  allocatedBytes?: number | null;
  state: VolumeState;
  createdAtMs: number;
  strictReads: boolean;
  stripes?: number;
  dataKey?: VolumeKey;
  doubt?: Doubt;
  placementGroups: number[];
  attachments: Attachment[];
  exports: NbdExport[];
  snapshots: number;
  limits: Limits;
  resizingToBytes?: number | null;
  labels: Labels;
  schedule?: Schedule | null;
  parent?: Parent | null;
  hosts: HostOrder[];
  pool: string;
  revision?: string | null;
  reservations?: Reservations | null;
};
export type VolumeBackups = {
  chains: Chain[];
  standby?: Standby | null;
  restore?: Restore | null;
};
export type VolumeHealth = {
  health: Health;
  problems: Problem[];
  load?: Load | null;
};
export type VolumeKey = {
  wrapped: WrappedKey;
  project: string;
  projectId?: number | null;
};
export type VolumeMove = {
  id: number;
  volume: string;
  from: string;
  to: string;
  state: VolumeMoveState;
  volumes: number;
  slots: number;
  movedSlots: number;
  bytes: number;
  movedBytes: number;
  secondsLeft?: number | null;
  waitsFor?: string | null;
};
export type VolumeMoveState = "MOVING" | "RETURNING" | "DONE";
export type VolumeState = "CREATING" | "AVAILABLE" | "DELETING";
export type Work = {
  kind: OverviewWorkKind;
  pg: number;
  node?: string | null;
  from?: string | null;
  percent?: number | null;
  leftBytes?: number | null;
  secondsLeft?: number | null;
  problem?: string | null;
};
export type WrappedKey = {
  key: string;
  wrapped: string;
  check: string;
};
