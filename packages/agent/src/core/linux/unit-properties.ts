import { OLDEST_SYSTEMD } from '@drover/protocol/systems'

/**
 * The first systemd version whose `systemd-run` accepts each property that Drover uses; properties that
 * predate the oldest supported systemd are listed with that version. Unlike a unit file, `systemd-run` fails
 * on an unknown property. Newer properties are therefore omitted on older hosts, and the unit must be safe
 * without them.
 */
export const FIRST_SYSTEMD_WITH = {
  BindPaths: OLDEST_SYSTEMD,
  BindsTo: OLDEST_SYSTEMD,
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

/** `Name=value`. The compiler rejects a name that isn't listed in `FIRST_SYSTEMD_WITH`. */
export type UnitProperty = `${PropertyName}=${string}`

export const isKnownTo = (version: number, property: UnitProperty): boolean =>
  FIRST_SYSTEMD_WITH[property.slice(0, property.indexOf('=')) as PropertyName] <= version

/** Parses `systemctl --version`. Unrecognized output counts as the newest version, so no property is omitted. */
export const parseSystemdVersion = (text: string): number =>
  Number(/^systemd (\d+)/.exec(text)?.[1] ?? Infinity)

/**
 * Gives a unit a fifth of k3s's CPU weight, because k3s exits if it can't renew its leases in time. `Nice`
 * isn't enough, because it applies only within a cgroup.
 */
export const YIELD_TO_K3S = 'CPUWeight=20'
