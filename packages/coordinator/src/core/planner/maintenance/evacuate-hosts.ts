// Holds back the drain and the wipe of a leaving host, whichever rule wants them, until its volumes have moved.
import {
  type Action,
  createMessage,
  DAY_MS,
  type Evacuation,
  type EvacuationCheck,
  formatNameList,
  type HostId,
  MINUTE_MS,
  type PlannerInput,
  type Round,
  type Wait,
} from '@drover/protocol'
import { actionsIn, waitsIn } from '../actions/rule-results.ts'
import { hasClusterFiles } from '../cluster-state/host-state.ts'
import { membersOf } from '../cluster-state/members.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { retiringHostsOf } from '../cluster-state/retiring-hosts.ts'
import { workloadLimitsOf } from './workload-waits.ts'
import { hasMoveBegun, runVolumeSteps } from '../restore/restore-volumes.ts'

type Draft = Omit<Round, 'findings'>

/** While a run has a wait whose key starts with this, the coordinator checks the claims of the leaving hosts. */
export const EVACUATION_WAIT_KEY = 'evacuation'

/** A wipe may have waited for days, as for a window, and the host with a new copy can fail at any moment. */
const MAX_CHECK_AGE_MS = 15_000

/** Returns the leaving hosts that may have a volume. */
const guardedHostsOf = (input: PlannerInput): readonly HostId[] => {
  const retiring = retiringHostsOf(input.resolved)
  return membersOf(input)
    .filter((member) => retiring.includes(member.id) && hasClusterFiles(member, input.spec.cluster))
    .filter(({ own, measured }) => own.k3s?.wasActive === true || measured?.value.traits?.volumes?.count)
    .map(({ id }) => id)
}

/** Returns the host that an action drains for good, takes out of etcd or wipes. A drain in flight goes on. */
const hostRemovedBy = ({ open }: PlannerInput, { kind, host, params }: Action): HostId | undefined => {
  if (kind === 'k3s.uninstall') return host
  if (kind === 'etcd.remove') return params.only === 'learner' ? undefined : params.member
  if (kind !== 'node.drain' || params.returns === true) return undefined
  const isDraining = open.some((order) => order.kind === kind && order.params.member === params.member)
  return isDraining ? undefined : params.member
}

/** A preview shows the plan's moves. A run sends only those that it has confirmed. */
const evacuationOf = ({ resolved: { evacuation }, evacuating }: PlannerInput): Evacuation | undefined =>
  evacuation?.run === evacuating?.run ? evacuation : undefined

const nextMoveSteps = (input: PlannerInput, { moves, snapshot }: Evacuation): Draft | null => {
  const result = runVolumeSteps(input, { params: moves, snapshot, why: createMessage('why.evacuation') })
  if (result.kind === 'done') return null
  // The approval of a host's removal covers the claims that have been created on it since.
  const authority = { kind: 'follow-up', after: [{ kind: 'k3s.uninstall' }] } as const
  const actions = actionsIn(result)
    .filter(({ key }) => input.open.every((order) => order.key !== key))
    .map((action) => ({ ...action, authority }))
  return { actions, waits: waitsIn(result) }
}

const limitOf = ({ spec }: PlannerInput, obstacle: EvacuationCheck['obstacle']): number => {
  // The check waits for a backup that is running.
  if (obstacle === null) return DAY_MS
  const limits = {
    stuck: 2 * MINUTE_MS,
    unread: 10 * MINUTE_MS,
    unseen: 10 * MINUTE_MS,
    unready: workloadLimitsOf(spec).workloads,
  }
  return limits[obstacle.kind]
}

const waitForCheck = (input: PlannerInput, on: readonly HostId[]): Wait => {
  const obstacle = input.evacuating?.check?.obstacle ?? null
  const hosts = formatNameList(on.map((id) => hostNameOf(input, id)))
  return {
    kind: obstacle?.kind === 'stuck' ? 'finding' : 'evacuation',
    key: `${EVACUATION_WAIT_KEY} ${obstacle?.kind ?? 'check'}`,
    reason: obstacle?.reason ?? createMessage('wait.evacuation', { hosts }),
    on,
    endsWhen: createMessage('wait.evacuation.ends'),
    limit: limitOf(input, obstacle),
    assume: {},
  }
}

/** No rule holds a removal back for an agent that is still being prepared. */
const waitsForNewHosts = (input: PlannerInput): readonly Wait[] =>
  membersOf(input)
    .filter(({ id }) => input.resolved.evacuation?.moves.volumes.some(({ host }) => host === id))
    .filter(
      ({ online, own, external }) => online.value && (!own.k3s?.wasActive || external.node === 'absent'),
    )
    .map(({ id, name }) => ({
      kind: 'evacuation',
      key: `volume-target@${id}`,
      reason: createMessage('wait.evacuation.new-host', { host: name }),
      on: [id],
      endsWhen: createMessage('wait.node.ends'),
      limit: DAY_MS,
      assume: {},
    }))

/** A drain destroys nothing, and another check follows it, so an older one will do. */
const isCleared = ({ evacuating, now }: PlannerInput, { kind }: Action, id: HostId): boolean => {
  if (evacuating === undefined) return true
  const { check } = evacuating
  if (check?.obstacle !== null || !check.unchanged.includes(id)) return false
  return kind === 'node.drain' || Math.abs(now - check.at) <= MAX_CHECK_AGE_MS
}

type Removal = { readonly action: Action; readonly id: HostId }

/**
 * Returns what goes before all removals, or null. Moves that have begun go on, because a workload may be
 * stopped.
 */
const workBefore = (input: PlannerInput, removals: readonly Removal[]): Draft | null => {
  const evacuation = evacuationOf(input)
  if (evacuation !== undefined && hasMoveBegun(input, evacuation.moves))
    return nextMoveSteps(input, evacuation)
  if (removals.length === 0) return null
  const waits = waitsForNewHosts(input)
  if (waits.length > 0) return { actions: [], waits }
  return evacuation === undefined ? null : nextMoveSteps(input, evacuation)
}

/** The moves begin when the rules want the first removal. No Node is cordoned for them. */
export const evacuateHosts = (input: PlannerInput, draft: Draft): Draft => {
  if (input.resolved.leaving === undefined || input.isIdle === true) return draft
  const guarded = guardedHostsOf(input)
  const removals = draft.actions.flatMap((action): readonly Removal[] => {
    const id = hostRemovedBy(input, action)
    return id !== undefined && guarded.includes(id) ? [{ action, id }] : []
  })
  const before = workBefore(input, removals)
  const held = removals.filter(({ action, id }) => before !== null || !isCleared(input, action, id))
  const hosts = [...new Set(held.map(({ id }) => id))]
  const waits = before?.waits ?? (hosts.length === 0 ? [] : [waitForCheck(input, hosts)])
  return {
    actions: [
      ...draft.actions.filter((action) => held.every((one) => one.action !== action)),
      ...(before?.actions ?? []),
    ],
    waits: [...draft.waits, ...waits.filter(({ key }) => draft.waits.every((wait) => wait.key !== key))],
  }
}
