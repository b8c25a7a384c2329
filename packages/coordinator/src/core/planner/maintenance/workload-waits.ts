import {
  createMessage,
  type HostId,
  type Message,
  type MessageCode,
  MINUTE_MS,
  type Ms,
  type PlannerInput,
  type Wait,
  type WorkloadReading,
} from '@drover/protocol'
import type { LateWorkloads } from '@drover/protocol/inspections'
import { formatFirst, hostNameOf } from '../cluster-state/names.ts'

const UNREADABLE_LIMIT_MS = 3 * MINUTE_MS

const CODES = {
  workloads: { wait: 'wait.workloads', ends: 'wait.workloads.ends' },
  volumes: { wait: 'wait.volumes', ends: 'wait.volumes.ends' },
} as const

const LATE_CODES: Partial<Readonly<Record<Wait['kind'], MessageCode>>> = {
  workloads: 'finding.workloads-late',
  'workloads-elsewhere': 'finding.workloads-late',
  'restored-workloads': 'finding.restored-workloads-late',
  volumes: 'finding.volumes-late',
  'volumes-before': 'finding.volumes-late',
}

/** The spec's time limits. 0 turns a wait off. */
export const workloadLimitsOf = ({
  upgrade,
}: PlannerInput['spec']): Readonly<Record<keyof LateWorkloads, Ms>> => ({
  workloads: (upgrade?.workloadTimeoutMinutes ?? 10) * MINUTE_MS,
  volumes: (upgrade?.volumeTimeoutMinutes ?? 120) * MINUTE_MS,
})

export const readingOf = (
  { workloads }: PlannerInput,
  id: HostId,
  phase: WorkloadReading['phase'],
): WorkloadReading | undefined =>
  workloads?.readings[id]?.phase === phase ? workloads.readings[id] : undefined

type WaitTarget = Pick<Wait, 'kind' | 'limit'> & { readonly id: HostId }

const buildWait = ({ kind, limit, id }: WaitTarget, reason: Message, endsWhen: Message): Wait => ({
  kind,
  key: `${kind}@${id}`,
  reason,
  on: [id],
  endsWhen,
  limit,
  assume: {},
})

const argsOf = (input: PlannerInput, id: HostId) => ({
  host: hostNameOf(input, id),
  run: input.workloads?.run ?? '',
})

const formatProblems = (problems: readonly string[]): string => formatFirst(problems, 3, '; ')

/**
 * Waits for a server's report on the workloads. The wait can't time out before a server has been queried,
 * which could otherwise happen after a long outage of the coordinator.
 */
export const waitForReading = (input: PlannerInput, target: WaitTarget, error: string | undefined): Wait => {
  const args = argsOf(input, target.id)
  const ends = createMessage('wait.workloads.reading.ends')
  if (error !== undefined)
    return buildWait(target, createMessage('wait.workloads.unreadable', { ...args, what: error }), ends)
  const wait = buildWait(target, createMessage('wait.workloads.reading'), ends)
  return {
    ...wait,
    limit: Math.max(wait.limit, input.now - (input.waiting[wait.key] ?? input.now) + MINUTE_MS),
  }
}

/** Waits for the report on what depends on a host whose turn has come. */
export const waitForBaseline = (input: PlannerInput, id: HostId): Wait =>
  waitForReading(
    input,
    { kind: 'workloads-before', limit: UNREADABLE_LIMIT_MS, id },
    readingOf(input, id, 'before')?.error,
  )

/** Waits before a host's turn, while Longhorn is rebuilding a volume from it or onto it. Otherwise null. */
export const waitForRebuild = (input: PlannerInput, id: HostId): Wait | null => {
  const names = readingOf(input, id, 'before')?.found?.rebuilding ?? []
  const limit = workloadLimitsOf(input.spec).volumes
  if (names.length === 0 || limit === 0) return null
  const args = {
    ...argsOf(input, id),
    what: formatProblems(names.map((name) => `${name} is rebuilding`)),
  }
  const ends = createMessage('wait.volumes.ends', { run: args.run })
  return buildWait({ kind: 'volumes-before', limit, id }, createMessage('wait.volumes', args), ends)
}

/** Waits for the workloads that have gone down during an unattended run, wherever they ran. */
export const waitsForNewlyDown = ({ workloads, spec, resolved }: PlannerInput): readonly Wait[] => {
  const { newlyDown = [], run = '' } = workloads ?? {}
  const limit = workloadLimitsOf(spec).workloads
  if (newlyDown.length === 0 || limit === 0) return []
  const what = formatProblems(newlyDown.map((name) => `${name} has no ready pod`))
  const reason = createMessage('wait.workloads.elsewhere', { host: spec.cluster, run, what })
  const ends = createMessage('wait.workloads.ends', { run })
  return [buildWait({ kind: 'workloads-elsewhere', limit, id: resolved.seed }, reason, ends)]
}

/** Names the first few of a report's workloads or volumes, with their problems. */
export const describeLate = (late: LateWorkloads['workloads']): string =>
  formatProblems(late.map(({ name, problem }) => `${name} ${problem}`))

/** Waits for the workloads and the volumes of a host whose maintenance has finished. */
export const waitsForRecovery = (input: PlannerInput, id: HostId): readonly Wait[] => {
  const { late, error } = readingOf(input, id, 'back') ?? {}
  const before = input.workloads?.interrupted[id]?.before
  const limits = workloadLimitsOf(input.spec)
  const kinds = (['workloads', 'volumes'] as const).filter(
    (kind) => ((late ?? before)?.[kind].length ?? 0) > 0,
  )
  if (late === undefined)
    return kinds.slice(0, 1).map((kind) => waitForReading(input, { kind, limit: limits[kind], id }, error))
  return kinds.map((kind) => {
    const args = { ...argsOf(input, id), what: describeLate(late[kind]) }
    const ends = createMessage(CODES[kind].ends, { run: args.run })
    return buildWait({ kind, limit: limits[kind], id }, createMessage(CODES[kind].wait, args), ends)
  })
}

/**
 * Waits for the other hosts of a batch that share a workload or volume with this host. If those hosts don't
 * come back, their own waits time out first and stop the run.
 */
export const waitForSharedWorkloads = (
  input: PlannerInput,
  id: HostId,
  shared: ReadonlyMap<HostId, readonly string[]>,
): Wait => {
  const others = [...shared.keys()]
  const args = {
    ...argsOf(input, id),
    what: formatFirst([...new Set([...shared.values()].flat())], 3),
    others: formatFirst(
      others.map((other) => hostNameOf(input, other)),
      3,
    ),
  }
  const target = { kind: 'workloads-shared', limit: 120 * MINUTE_MS, id } as const
  const ends = createMessage('wait.workloads.shared.ends', { run: args.run })
  return { ...buildWait(target, createMessage('wait.workloads.shared', args), ends), on: [id, ...others] }
}

/** Explains workloads or volumes that aren't back in time. Null for any other wait. */
export const workloadTimeoutMessage = ({ kind, reason, limit }: Wait, cluster: string): Message | null => {
  const args = { ...reason.args, cluster, seconds: Math.round(limit / 1000) }
  if (kind === 'workloads-before' || reason.code === 'wait.workloads.unreadable')
    return createMessage('finding.workloads-unreadable', args)
  const code = LATE_CODES[kind]
  return code === undefined ? null : createMessage(code, args)
}
