import { OLDEST_SYSTEMD } from '@drover/protocol/systems'

/**
 * The first systemd whose `systemd-run` accepts each property that Drover gives to a transient unit. Unlike a
 * unit file, `systemd-run` fails on a property that it doesn't know. Those of the oldest supported systemd
 * count as that version. A newer one is omitted on older hosts, so the unit must be safe without it.
 */
export const FIRST_SYSTEMD_WITH = {
  BindPaths: OLDEST_SYSTEMD,
  CapabilityBoundingSet: OLDEST_SYSTEMD,
  CPUWeight: OLDEST_SYSTEMD,
  Description: OLDEST_SYSTEMD,
  Environment: OLDEST_SYSTEMD,
  ExecStopPost: OLDEST_SYSTEMD,
  InaccessiblePaths: OLDEST_SYSTEMD,
  IOSchedulingPriority: OLDEST_SYSTEMD,
  IOWeight: OLDEST_SYSTEMD,
  KillMode: OLDEST_SYSTEMD,
  LimitCORE: OLDEST_SYSTEMD,
  LockPersonality: OLDEST_SYSTEMD,
  MemoryMax: OLDEST_SYSTEMD,
  Nice: OLDEST_SYSTEMD,
  NoNewPrivileges: OLDEST_SYSTEMD,
  OOMPolicy: 243,
  OOMScoreAdjust: OLDEST_SYSTEMD,
  PrivateDevices: OLDEST_SYSTEMD,
  PrivateNetwork: OLDEST_SYSTEMD,
  ProtectControlGroups: OLDEST_SYSTEMD,
  ProtectHome: OLDEST_SYSTEMD,
  ProtectKernelModules: OLDEST_SYSTEMD,
  ProtectKernelTunables: OLDEST_SYSTEMD,
  ProtectSystem: OLDEST_SYSTEMD,
  RemainAfterExit: OLDEST_SYSTEMD,
  RestrictAddressFamilies: OLDEST_SYSTEMD,
  RestrictRealtime: OLDEST_SYSTEMD,
  RuntimeMaxSec: OLDEST_SYSTEMD,
  SystemCallArchitectures: OLDEST_SYSTEMD,
  SystemCallErrorNumber: OLDEST_SYSTEMD,
  SystemCallFilter: OLDEST_SYSTEMD,
  TemporaryFileSystem: OLDEST_SYSTEMD,
  TimeoutStartSec: OLDEST_SYSTEMD,
  TimeoutStopSec: OLDEST_SYSTEMD,
  UMask: OLDEST_SYSTEMD,
  WorkingDirectory: OLDEST_SYSTEMD,
} as const

type PropertyName = keyof typeof FIRST_SYSTEMD_WITH

/** `Name=value`. The compiler refuses a name whose first version isn't listed. */
export type UnitProperty = `${PropertyName}=${string}`

export const isKnownTo = (version: number, property: UnitProperty): boolean =>
  FIRST_SYSTEMD_WITH[property.slice(0, property.indexOf('=')) as PropertyName] <= version

/** Parses `systemctl --version`. Other output counts as the newest version, which omits nothing. */
export const parseSystemdVersion = (text: string): number =>
  Number(/^systemd (\d+)/.exec(text)?.[1] ?? Infinity)

/**
 * A fifth of k3s's share of a busy CPU, because k3s exits when it can't renew its leases in time. `Nice`
 * alone counts only within a cgroup.
 */
export const YIELD_TO_K3S = 'CPUWeight=20'
