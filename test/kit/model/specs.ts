/**
 * `edge` has a server on SQLite and an agent, and is the canary of rollouts. `home` has three servers, and a
 * spare.
 */
export const CLUSTERS = ['edge', 'home'] as const
export type ClusterName = (typeof CLUSTERS)[number] | `shop-${string}`

export const ROLES: Readonly<Record<ClusterName, readonly string[]>> = {
  edge: ['server', 'agent'],
  home: ['server', 'server', 'server', 'server'],
}

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

export const FIRST_CHANGE = 100
/** A change with this number or a higher one breaks cluster DNS. */
export const FIRST_BAD_CHANGE = 9000
/** From here up to the bad changes, a change breaks a workload only at its machine's next boot. */
export const FIRST_LATE_CHANGE = 5000
export const FIRST_VERSION = 'v1.36.2+k3s1'
/** Backups are weekly, so that a simulated month is cheap. Unix time began on a Thursday. */
export const SNAPSHOTS = { cron: '0 0 * * 4', everyMs: 7 * DAY, keep: 2 } as const
/** The simulation starts on a Thursday, so the window is closed at first. */
export const WINDOW = 'Sun 02:00-08:00'

export const nextPatchOf = (version: string): string =>
  version.replace(/\d+(?=\+)/, (patch) => String(Number(patch) + 1))

export type SpecChoices = {
  /** Each change has a number of its own, which the hosts get as their pod limit. */
  readonly change: number
  readonly version: string
  /** The first three numbers of the site's addresses. */
  readonly lan: string
  readonly hasSecret?: boolean
  readonly servers: number
}

const OWN_LINES: Readonly<Record<ClusterName, (lan: string) => string>> = {
  edge: () => `agents: { select: { site: edge, role: agent } }
volumeBackups: { schedule: '${SNAPSHOTS.cron}', keep: ${String(SNAPSHOTS.keep)}, keepDaily: 2 }`,
  home: (lan) => `network: { node: ${lan}.0/24 }
repair: { after: 1h }`,
}

/** Both clusters have every policy that acts without a person. */
export const specOf = (
  cluster: ClusterName,
  { change, version, lan, hasSecret, servers }: SpecChoices,
): string =>
  `cluster: ${cluster}
k3s: { version: ${version} }
servers: { select: { site: ${cluster}, role: server }, count: ${String(servers)} }
${OWN_LINES[cluster](lan)}
firewall: { admins: [${lan}.0/24], expose: [{ ports: [6443], to: admins, on: servers }] }
snapshots: { schedule: '${SNAPSHOTS.cron}', keep: ${String(SNAPSHOTS.keep)}, keepDaily: 2 }
upgrade: { window: '${WINDOW}', autoPatch: { after: 1d } }
osUpdates: { install: security, reboot: if-needed }
options: { kubelet-arg: [max-pods=${String(change)}] }
${hasSecret === true ? 'files: [{ path: /etc/rancher/k3s/client.key, content: "${secret:key}" }]' : ''}
`
