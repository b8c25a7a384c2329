// Decides what a cluster is doing, and which other work may go ahead meanwhile. Nothing else asks whether a run
// is open.
import type { HostId, Run, StepClass, Time, Wait } from '@drover/protocol'
import { isDisruptive } from '../planner/actions/action.ts'
import type { RunKind, RunOrigin } from './purpose.ts'
import { isRunActive } from './run.ts'
import type { ClusterPower } from './shutdown-record.ts'

/**
 * - `idle`: no goal is open.
 * - `scheduled`: a run waits for its window, which can take a week.
 * - `working`: a run is sending steps, or has a disruptive step or a change of etcd under way.
 * - `waiting`: for a minute, a run has only waited for something that it has begun, such as a download.
 * - `stopped`: a goal gets no further: it is paused, needs attention, has failed or waits for an absent host.
 * - `shutting-down`: a shutdown is powering the hosts off.
 * - `off`: hosts were powered off, and none of them has booted since.
 * - `starting`: one of them has booted, and others are still expected.
 */
export type Activity =
  | 'idle'
  | 'scheduled'
  | 'working'
  | 'waiting'
  | 'stopped'
  | 'shutting-down'
  | Exclude<ClusterPower, 'on'>

type RunSummary = Pick<Run, 'state'> & { readonly kind: RunKind; readonly origin?: RunOrigin }

type StepSummary = {
  readonly kind: string
  readonly class: StepClass
  /** Whether a connected host is at it. */
  readonly isRunning: boolean
  /** When it ended, or else when it was ordered. */
  readonly at: Time
}

/** The functions are called only when the answer depends on them. */
export type ActivityInput = {
  /** The run in front, or the cluster's last one. */
  readonly run: RunSummary | undefined
  readonly specRun: RunSummary | undefined
  readonly power: ClusterPower
  /** Whether a restore, a deletion or a rotation of the CAs is open. */
  readonly isExclusive: () => boolean
  /** What the last round waited for, and since when. */
  readonly waits: () => readonly (Pick<Wait, 'kind' | 'on'> & { readonly since: Time })[]
  /** The steps of that run, and any other disruptive ones. */
  readonly steps: () => readonly StepSummary[]
  /** Whether a member is offline although Drover isn't rebooting it, or has lost its node address. */
  readonly isAbsent: (host: HostId) => boolean
  /** Whether that run has started, stopped or rebooted a host's k3s. */
  readonly wasRestarted: (host: HostId) => boolean
  readonly isRebootAwaited: () => boolean
  /** Whether a connected member has lost its node address. */
  readonly hasMemberLostAddress: () => boolean
  readonly now: Time
}

const STANDSTILL_MS = 60_000

/** A drain that lasts only asks again for evictions that were refused. */
const isDisrupting = (step: StepSummary): boolean =>
  step.isRunning && isDisruptive(step.class) && step.kind !== 'node.drain'

/** A missing replica may belong on any member, and one with a new address returns only once it is moved. */
const isHeldUpByHost = (waits: readonly Pick<Wait, 'on'>[], input: ActivityInput): boolean =>
  waits.some(({ on }) => on.some(input.isAbsent)) || input.hasMemberLostAddress()

const activityOfActiveRun = (run: RunSummary, input: ActivityInput): Activity => {
  const waits = input.waits()
  const has = (kind: Wait['kind']): boolean => waits.some((wait) => wait.kind === kind)
  if (run.state.kind === 'waiting' && has('window') && !has('claim-outcomes')) return 'scheduled'
  const isRecent = (at: Time): boolean => input.now - at <= STANDSTILL_MS
  const long = waits.filter(({ since }) => !isRecent(since))
  if (long.length === 0) return 'working'
  const steps = input.steps()
  const isJoining = (id: HostId): boolean => input.wasRestarted(id) && !input.isAbsent(id)
  const isEtcdChanging = waits.some(({ kind, on }) => kind === 'etcd-vote' && on.some(isJoining))
  if (isEtcdChanging || steps.some((step) => isRecent(step.at) || isDisrupting(step))) return 'working'
  if (steps.some(({ isRunning }) => isRunning) || input.isExclusive()) return 'waiting'
  return isHeldUpByHost(long, input) ? 'stopped' : 'waiting'
}

/** A failed shutdown or run of `osUpdates` holds nothing back, because it has left a finding. */
export const awaitsPerson = (run: RunSummary | undefined): boolean =>
  run?.state.kind === 'failed'
    ? run.kind !== 'shutdown' && run.origin !== 'os-updates'
    : run?.state.kind === 'paused' || run?.state.kind === 'asking'

export const activityOf = (input: ActivityInput): Activity => {
  const { run, specRun, power } = input
  if (run !== undefined && isRunActive(run))
    return run.kind === 'shutdown' ? 'shutting-down' : activityOfActiveRun(run, input)
  if (power !== 'on') return power
  return [run, specRun].some(awaitsPerson) ? 'stopped' : 'idle'
}

export const isInMotion = (activity: Activity): boolean =>
  activity === 'working' || activity === 'shutting-down'

/** Whether a run is at work or only briefly held up, so that what it does to the cluster is no fault. */
export const isChangingHosts = (activity: Activity): boolean => isInMotion(activity) || activity === 'waiting'

export const isPoweredDown = (activity: Activity): boolean => activity === 'off' || activity === 'starting'

const isPoweredUp = (activity: Activity): boolean => activity !== 'shutting-down' && !isPoweredDown(activity)

const isAtRest = (activity: Activity): boolean => isPoweredUp(activity) && !isChangingHosts(activity)

/** Whether a run would go on by itself at any moment. */
export const isRunInProgress = (activity: Activity, { run }: Pick<ActivityInput, 'run'>): boolean =>
  run !== undefined && isRunActive(run) && activity !== 'scheduled'

/** A step can outlast its run, and a renewal has none. */
const isUndisturbed = (activity: Activity, input: ActivityInput): boolean =>
  isPoweredUp(activity) &&
  !isInMotion(activity) &&
  !input.steps().some(isDisrupting) &&
  !input.isRebootAwaited()

const MAY_GO_AHEAD = {
  /** An address move, a repair or a renewal. Hosts that have yet to boot may have new addresses too. */
  upkeep: (activity, input) => isUndisturbed(activity, input) && !input.isExclusive(),
  /** An upload or a copy keeps its host busy, and a defragmentation its etcd member, so they yield to steps. */
  'side-work': (activity) => !isInMotion(activity),
  /** The expiry of backups, or the coordinator's restart. */
  housekeeping: (activity) => !isChangingHosts(activity),
  /** A backup needs the API and the pods. A move or a restore of volumes holds only single claims. */
  'volume-backup': (activity, input) =>
    isAtRest(activity) ||
    (isChangingHosts(activity) && input.run?.kind === 'restore-volumes') ||
    (isUndisturbed(activity, input) && !input.isExclusive()),
  /**
   * A drill or an early download needs the API, the pods or the line, which a run may interrupt. Findings
   * about servers, certificates and add-ons wait too, because a run or a shutdown causes such faults on
   * purpose.
   */
  'needs-rest': isAtRest,
  /** Hosts that boot behind a new router can't wait for the others: they need a command. */
  'moved-cluster-finding': (activity) => isAtRest(activity) || activity === 'starting',
  /** Findings about snapshots and backups that are late. None can be made while the hosts are off. */
  'backup-findings': isPoweredUp,
  /** An unfinished run may have yet to open its ports. */
  'network-check': (activity) => activity === 'idle' || activity === 'scheduled',
  /** OS updates, patches and catching up. A goal that needs a person may still hold their hosts. */
  'routine-change': (activity, input) =>
    activity === 'idle' ||
    (activity === 'stopped' && !isRunInProgress(activity, input) && isUndisturbed(activity, input)),
  /** Deleting a snapshot, a backup or an artifact might take what an open goal needs. */
  'needs-no-goal': (activity) => activity === 'idle',
  /** A rollout's change, or an update of the Drover agents. */
  rollout: (activity, input) => isPoweredUp(activity) && !isRunInProgress(activity, input),
  /** A person's reboot, rotation, restore or the like. They cancel a run that is in progress first. */
  operation: (activity, input) => !isRunInProgress(activity, input),
  /** Any plan but a shutdown's, which may always go ahead. */
  approval: (activity) => activity !== 'shutting-down',
} as const satisfies Readonly<Record<string, (activity: Activity, input: ActivityInput) => boolean>>

export type Work = keyof typeof MAY_GO_AHEAD

export const mayGoAheadDuring = (work: Work, input: ActivityInput): boolean =>
  MAY_GO_AHEAD[work](activityOf(input), input)

/**
 * A volume's move keeps a workload stopped only while it can go on. After that the workload starts where its
 * claims are, and `volume.bind` refuses the copy that is then out of date.
 */
export const keepsWorkloadsStopped = (activity: Activity, areHostsOnline: boolean): boolean =>
  activity === 'working' || (activity === 'waiting' && areHostsOnline)
