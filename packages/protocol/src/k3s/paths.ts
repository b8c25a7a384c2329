import type { Role } from '../base/ids.ts'

/**
 * Paths of k3s on a host, where the standard paths match those of the k3s installer. With another `data-dir`,
 * `data` is a symlink to that folder. The programs may be in /opt/bin instead, so code on a host should get
 * their paths from `k3sPrograms`.
 */
export const K3S_LAYOUT = {
  binary: '/usr/local/bin/k3s',
  /** The new binary is staged here until the host is upgraded, because k3s may restart on its own before then. */
  nextBinary: '/usr/local/bin/k3s-next',
  links: ['/usr/local/bin/kubectl', '/usr/local/bin/crictl', '/usr/local/bin/ctr'],
  killall: '/usr/local/bin/k3s-killall.sh',
  configFile: '/etc/rancher/k3s/config.yaml',
  dropIns: '/etc/rancher/k3s/config.yaml.d',
  dropIn: '/etc/rancher/k3s/config.yaml.d/50-drover.yaml',
  /**
   * When Drover takes over an existing k3s, this file gets the settings that the spec doesn't cover. It is
   * read after Drover's drop-in, and the operator may edit it.
   */
  adopted: '/etc/rancher/k3s/config.yaml.d/60-adopted.yaml',
  /** The original files of an adopted k3s are preserved here. */
  beforeDrover: '/etc/rancher/k3s/before-drover',
  /** When Drover stops managing k3s, this file gets its settings and the paths of its token files. */
  released: '/etc/rancher/k3s/config.yaml.d/50-k3s.yaml',
  releasedServerToken: '/etc/rancher/k3s/k3s-server-token',
  releasedAgentToken: '/etc/rancher/k3s/k3s-agent-token',
  serverToken: '/etc/rancher/k3s/drover-server-token',
  agentToken: '/etc/rancher/k3s/drover-agent-token',
  kubeconfig: '/etc/rancher/k3s/k3s.yaml',
  data: '/var/lib/rancher/k3s',
  serverTls: '/var/lib/rancher/k3s/server/tls',
  etcdTls: '/var/lib/rancher/k3s/server/tls/etcd',
  /** After an address change, a server keeps the data of its previous etcd member here. */
  movedData: '/var/lib/rancher/k3s/server/db.before-move',
  images: '/var/lib/rancher/k3s/agent/images',
  nodePassword: '/etc/rancher/node/password',
} as const

/** Paths of Drover's own files on a host. */
export const DROVER_LAYOUT = {
  state: '/var/lib/drover',
  claim: '/var/lib/drover/claim.json',
  wasActive: '/var/lib/drover/k3s-was-active',
  /** The revision of the spec of which this host has last run a step. */
  revision: '/var/lib/drover/revision.json',
  /** The last member list that this server's etcd has given. */
  etcdRecord: '/var/lib/drover/etcd-members.json',
  /** The incarnation for which `etcd.stop` has stopped this host's member. */
  etcdStopped: '/var/lib/drover/etcd-stopped',
  /** Which workloads were ready in the snapshot that this server has last restored. */
  restoredWorkloads: '/var/lib/drover/restored-workloads.json',
  started: '/var/lib/drover/k3s-started.json',
  held: '/var/lib/drover/k3s-held.json',
  installed: '/var/lib/drover/k3s-installed.json',
  /** The k3s binary and the settings from before the last change, for a rollback. */
  previousBinary: '/var/lib/drover/previous/k3s',
  workingSettings: '/var/lib/drover/previous/settings.json',
  fileHashes: '/var/lib/drover/k3s-files.json',
  specFiles: '/var/lib/drover/spec-files.json',
  nodePassword: '/var/lib/drover/node-password',
  secretMasks: '/var/lib/drover/secret-masks',
  sysctlFile: '/etc/sysctl.d/90-drover.conf',
  /** logind reads its drop-ins in the order of their names, and the last one wins. */
  logindFile: '/etc/systemd/logind.conf.d/zz-drover.conf',
  systemSliceFile: '/etc/systemd/system/system.slice.d/00-drover.conf',
  sysctlBefore: '/var/lib/drover/sysctl-before.json',
  schedules: '/var/lib/drover/schedules.json',
  fired: '/var/lib/drover/schedules-fired.json',
  vip: '/var/lib/drover/vip.json',
  /**
   * Records the hash of the k3s binary that was unpacked ahead of an upgrade. It is in /run so that a reboot
   * clears it, because k3s doesn't fsync what it unpacks.
   */
  unpacked: '/run/drover/k3s-unpacked',
  /** The files of an upgrade that has yet to start, and the markers of how far its preparation got. */
  preparedRelease: `${K3S_LAYOUT.data}/drover-prepared`,
  preparedMarkers: '/run/drover/k3s-prepared',
  importFolder: '/var/lib/drover/import',
  snapshots: '/var/lib/drover/snapshots',
  policy: '/etc/drover/policy.json',
  veto: '/etc/drover/VETO',
} as const

/** The path of the rollback copy that a server keeps of its SQLite datastore when it migrates to etcd. */
export const sqliteRollbackPath = (incarnation: number): string =>
  `${K3S_LAYOUT.data}/server/before-etcd-${String(incarnation)}`

/** `k3s` for a server, `k3s-agent` for an agent: the unit names of k3s's own installer. */
export const k3sUnitOf = (role: Role): 'k3s' | 'k3s-agent' => (role === 'server' ? 'k3s' : 'k3s-agent')

export const k3sUnitFileOf = (role: Role): string => `/etc/systemd/system/${k3sUnitOf(role)}.service`

/** The path of a role's uninstall script, named as k3s's own installer names it. */
export const uninstallScriptOf = (role: Role): string =>
  role === 'server' ? '/usr/local/bin/k3s-uninstall.sh' : '/usr/local/bin/k3s-agent-uninstall.sh'

/**
 * The default route that Drover adds to a host that has none. 203.0.113.0/24 is reserved for documentation
 * (RFC 5737), so it hides no real network. The metric is higher than any that a network manager sets, so a
 * real route wins immediately. Its value (the digits of 203.0.113.0) also identifies the route as Drover's.
 */
export const FALLBACK_ROUTE = {
  link: 'drover-route',
  unit: 'drover-route',
  unitFile: '/etc/systemd/system/drover-route.service',
  ip: '203.0.113.254',
  address: '203.0.113.254/31',
  gateway: '203.0.113.255',
  metric: 2_031_130,
} as const

/** The name of the kubelet's drop-in for a graceful node shutdown. */
export const SHUTDOWN_KUBELET_FILE = '40-drover-shutdown.conf'
/** It sorts after k3s's defaults, and before k3s's copy of a `config=` file, so that the user's values win. */
export const MEMORY_KUBELET_FILE = '00-z-drover-memory.conf'
