// Decides what a cluster is doing, and which other work may go ahead meanwhile. Nothing else asks whether a run
// is open.
import type { HostId, Run, Time, Wait } from '@drover/protocol'
import type { RunKind } from './purpose.ts'
import { isRunActive } from './run.ts'
import type { ClusterPower } from './shutdown-record.ts'

/**
 * - `idle`: no run is open.
 * - `scheduled`: a run waits for its window, which can take a week.
 * - `working`: a run is changing hosts, or may do so at any moment.
 * - `waiting`: a run has sent no step for a minute, and waits for something that it has begun, such as a
 *   reboot.
 * - `stalled`: the same, but it waits for a host that is absent.
 * - `stopped`: a run is paused, or needs attention.
 * - `failed`: a run has ended with an error, and can be retried.
 * - `shutting-down`: a shutdown is powering the hosts off.
 * - `off`: hosts were powered off, and none of them has booted since.
 * - `starting`: one of them has booted, and others are still expected.
 */
export const ACTIVITIES = [
  'idle',
  'scheduled',
  'working',
  'waiting',
  'stalled',
  'stopped',
  'failed',
  'shutting-down',
  'off',
  'starting',
] as const
export type Activity = (typeof ACTIVITIES)[number]

type RunSummary = Pick<Run, 'state'> & { readonly kind: RunKind }

export type ActivityInput = {
  /** The cluster's open run, or its last one. */
  readonly run: RunSummary | undefined
  readonly specRun: RunSummary | undefined
  readonly power: ClusterPower
  /** What the last round waited for, and since when. This and the rest are read only for an active run. */
  readonly waits: () => readonly (Pick<Wait, 'kind' | 'on'> & { readonly since: Time })[]
  /** Whether a connected host is running a step of a run. */
  readonly hasRunningStep: () => boolean
  /** Whether a member is offline although Drover isn't rebooting it, or has lost its node address. */
  readonly isAbsent: (host: HostId) => boolean
  /** Whether a connected member has lost its node address. */
  readonly hasMemberLostAddress: () => boolean
  readonly now: Time
}

const STANDSTILL_MS = 60_000

/** These runs replace or delete data, so nothing may take their place halfway, whoever is absent. */
const NEVER_STALLED: readonly RunKind[] = ['restore', 'restore-volumes', 'delete-cluster', 'rotate']

/** A missing replica may belong on any member, and one with a new address returns only once it is moved. */
const REPLICA_WAITS: readonly Wait['kind'][] = ['workloads', 'volumes']

const activityOfActiveRun = (run: RunSummary, input: ActivityInput): Activity => {
  const waits = input.waits()
  const has = (kind: Wait['kind']): boolean => waits.some((wait) => wait.kind === kind)
  if (run.state.kind === 'waiting' && has('window') && !has('claim-outcomes')) return 'scheduled'
  const long = input.hasRunningStep() ? [] : waits.filter(({ since }) => input.now - since > STANDSTILL_MS)
  if (long.length === 0) return 'working'
  const isAwaitingAbsentHost = long.some(
    ({ kind, on }) =>
      on.some(input.isAbsent) || (REPLICA_WAITS.includes(kind) && input.hasMemberLostAddress()),
  )
  return isAwaitingAbsentHost && !NEVER_STALLED.includes(run.kind) ? 'stalled' : 'waiting'
}

/** A shutdown that has failed holds nothing back, because the hosts that stayed on have a finding. */
export const awaitsPerson = (run: RunSummary | undefined): boolean =>
  run?.state.kind === 'failed'
    ? run.kind !== 'shutdown'
    : run?.state.kind === 'paused' || run?.state.kind === 'asking'

export const activityOf = (input: ActivityInput): Activity => {
  const { run, specRun, power } = input
  if (run !== undefined && isRunActive(run))
    return run.kind === 'shutdown' ? 'shutting-down' : activityOfActiveRun(run, input)
  if (power !== 'on') return power
  const held = [run, specRun].find(awaitsPerson)
  if (held === undefined) return 'idle'
  return held.state.kind === 'failed' ? 'failed' : 'stopped'
}

const AT_REST = ['idle', 'scheduled', 'stalled', 'stopped', 'failed'] as const
const POWERED_DOWN = ['off', 'starting'] as const

/** The activities during which each kind of work may go ahead. */
const MAY_GO_AHEAD = {
  /** An upload keeps its host busy, and a defragmentation its etcd member, so both yield to steps. */
  'snapshot-upload': [...AT_REST, 'waiting', ...POWERED_DOWN],
  defragmentation: [...AT_REST, 'waiting', ...POWERED_DOWN],
  'host-copy': [...AT_REST, 'waiting', ...POWERED_DOWN],
  /** These need the API and the pods, which a run may interrupt. */
  'volume-backup': AT_REST,
  drill: AT_REST,
  /** A run that is at work needs the line, and may restart containerd in the middle of a pull. */
  'upgrade-preparation': AT_REST,
  'backup-expiry': [...AT_REST, ...POWERED_DOWN],
  /** Any run that can continue may still need its snapshot, backup or artifact. */
  'input-deletion': ['idle'],

  /** Findings about servers, certificates and add-ons. A run or a shutdown causes such faults on purpose. */
  findings: AT_REST,
  /** Hosts that boot behind a new router can't wait for the others: they need a command. */
  'moved-cluster-finding': [...AT_REST, 'starting'],
  /** Findings about snapshots and backups that are late. None can be made while the hosts are off. */
  'backup-findings': [...AT_REST, 'working', 'waiting'],
  /** An unfinished run may have yet to open its ports. */
  'network-check': ['idle', 'scheduled'],

  /**
   * Its plan replaces the run, and includes what is left of the spec. Only a person continues a stopped run,
   * and hosts that have yet to boot may have new addresses too.
   */
  'address-move': ['idle', 'scheduled', 'stalled'],
  /** A host that a run waits for isn't given up without a person. */
  repair: ['idle', 'scheduled', 'failed'],
  /** OS updates, patches, renewals and catching up. A scheduled run goes first, in the same window. */
  'routine-change': ['idle'],
  /** Certificates that are about to expire can't wait for a window or a person. A renewal replaces no run. */
  'urgent-renewal': AT_REST,
  /** A rollout's change, or an update of the Drover agents. */
  rollout: ['idle', 'scheduled', 'stopped', 'failed'],
  /** A person's reboot, rotation, restore or the like. They cancel a run that is at work first. */
  operation: ['idle', 'scheduled', 'stopped', 'failed', ...POWERED_DOWN],
  /** What a recovery, a repair or an address move has interrupted. */
  continuation: ['idle'],
  /** Any plan but a shutdown's, which may always go ahead. */
  approval: [...AT_REST, 'working', 'waiting', ...POWERED_DOWN],
  /** After its system clock was changed. */
  'coordinator-restart': [...AT_REST, ...POWERED_DOWN],
} as const satisfies Readonly<Record<string, readonly Activity[]>>

export type Work = keyof typeof MAY_GO_AHEAD

export const mayGoAheadDuring = (work: Work, activity: Activity): boolean =>
  (MAY_GO_AHEAD[work] as readonly Activity[]).includes(activity)

/** Whether a run is at work or only briefly held up, so that what it does to the cluster is no fault. */
export const isChangingHosts = (activity: Activity): boolean =>
  activity === 'working' || activity === 'waiting' || activity === 'shutting-down'

export const isPoweredDown = (activity: Activity): boolean => activity === 'off' || activity === 'starting'

/**
 * A volume's move keeps a workload stopped only while it can go on. After that the workload starts where its
 * claims are, and `volume.bind` refuses the copy that is then out of date.
 */
export const keepsWorkloadsStopped = (activity: Activity, areHostsOnline: boolean): boolean =>
  activity === 'working' || (activity === 'waiting' && areHostsOnline)
