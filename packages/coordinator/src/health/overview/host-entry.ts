import { displayedK3sVersion, type HostId, type HostOverview, type Inventory } from '@drover/protocol'
import { currentHostFindings } from '../../hosts/enrolment/duplicate-machines.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** The fields of a host's overview entry that come from its cluster. */
export type HostMembership = Pick<
  HostOverview,
  'cluster' | 'role' | 'member' | 'leads' | 'others' | 'does' | 'rebooting' | 'poweredOff' | 'cordoned'
> & {
  readonly ip?: string
}

const NO_MEMBERSHIP: HostMembership = {
  cluster: null,
  role: null,
  member: null,
  leads: false,
  others: { node: null, reached: null },
  does: null,
}

const hardwareOf = ({ hardware }: Inventory) =>
  hardware === undefined
    ? { cpus: 0, memoryMb: 0, os: '', kernel: '', arch: '' }
    : {
        cpus: hardware.cpu.cores,
        memoryMb: hardware.memoryMb,
        os: `${hardware.os.distro} ${hardware.os.release}`,
        kernel: hardware.os.kernel,
        arch: hardware.os.arch,
      }

const machineOf = memoizeByIdentity((inventory: Inventory) => {
  const { via = null, source = null } = inventory.network?.defaultRoute ?? {}
  const { freeMb = 0, fsyncP99Us = null } = inventory.state?.data ?? {}
  return { ...hardwareOf(inventory), via, ip: source ?? '', freeMb, fsyncUs: fsyncP99Us }
})

/** The last state of a disconnected host proves nothing. */
const k3sOf = ({ facts }: HostRow, isOnline: boolean): Pick<HostOverview, 'k3s' | 'fatal' | 'version'> => {
  if (facts === null) return { k3s: null, fatal: null, version: null }
  const { k3s } = facts.value.facts
  const version = displayedK3sVersion(facts.value.facts)
  if (k3s === null || !isOnline) return { k3s: k3s && 'unknown', fatal: null, version }
  return { k3s: k3s.state, fatal: k3s.state === 'active' ? null : k3s.lastFatal, version }
}

/**
 * Every heartbeat remeasures the clock offset. Small offsets are ignored and the rest rounded, so that jitter
 * doesn't cause a change each time.
 */
const CLOCK_OFFSET_MS = { min: 500, step: 100 } as const

const roundedClockOffset = (ms: number | null): number | null => {
  if (ms === null) return null
  return Math.abs(ms) < CLOCK_OFFSET_MS.min ? 0 : Math.round(ms / CLOCK_OFFSET_MS.step) * CLOCK_OFFSET_MS.step
}

/** Lists everything that {@link buildHostEntry} reads, for comparison by identity. */
export const hostEntrySourcesOf = (
  { live }: FleetState,
  row: HostRow,
  membership: HostMembership | undefined,
): readonly unknown[] => {
  const { online = false, clockOffsetMs = null } = live.get(row.id) ?? {}
  // Every report replaces the row, so the row itself is compared only for an offline host.
  const { name, state, findings, address, labels, agentVersion, facts, inventory } = row
  const clock = roundedClockOffset(clockOffsetMs)
  return [
    online || row,
    membership,
    clock,
    name,
    state,
    findings,
    address,
    labels,
    agentVersion,
    facts?.value,
    inventory.sections,
  ]
}

/** Lists what a host contributes to its cluster's health, for comparison by identity. */
export const healthSourcesOf = ({ hosts, live }: FleetState, id: HostId): readonly unknown[] => {
  const row = hosts.get(id)
  const connection = live.get(id)
  const clock = roundedClockOffset(connection?.clockOffsetMs ?? null)
  return [row?.facts?.value, row?.state, connection?.online, clock]
}

const pendingRebootOf = ({ facts }: HostRow): Pick<HostOverview, 'rebootPending'> =>
  facts?.value.facts.rebootPending ? { rebootPending: true } : {}

/** Builds a host's entry in the live overview. It contains no ages, so it changes only when the host does. */
export const buildHostEntry = (
  state: FleetState,
  row: HostRow,
  membership: HostMembership = NO_MEMBERSHIP,
): HostOverview => {
  const { online = false, clockOffsetMs = null } = state.live.get(row.id) ?? {}
  return {
    name: row.name,
    state: row.state,
    enrolledAt: row.enrolledAt,
    joinToken: row.tokenId,
    silentSince: online ? null : (row.lastSeen ?? row.enrolledAt),
    findings: currentHostFindings(state, row),
    from: row.address,
    site: row.labels['site'] ?? null,
    agent: row.agentVersion,
    clockMs: roundedClockOffset(clockOffsetMs),
    ...pendingRebootOf(row),
    ...k3sOf(row, online),
    ...machineOf(row.inventory.sections),
    ...membership,
  }
}
