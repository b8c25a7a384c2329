import {
  type Action,
  Capability,
  createMessage,
  type HostId,
  type PlannerInput,
  type RequestOfKind,
  type RuleResult,
  snapshotNameForRequest,
  type StepParams,
} from '@drover/protocol'
import { type MovePass, restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember, ruleResult } from '../actions/rule-results.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { isApiUp, preferredServerOf, startedServers } from '../cluster-state/servers.ts'
import { isRequestOfKind } from '../requests.ts'
import { missingSnapshot, snapshotCapableServers, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { waitForApi } from '../waits/wait.ts'

type VolumeRequest = RequestOfKind<'restore-volumes'>
type Item = VolumeRequest['params']['volumes'][number]

export const volumeRestoreRequestOf = ({
  requests,
}: Pick<PlannerInput, 'requests'>): VolumeRequest | undefined =>
  requests.filter(isRequestOfKind('restore-volumes')).find(({ state }) => state === 'open')

export const isVolumeMove = ({ volumes }: VolumeRequest['params']): boolean =>
  volumes.some(({ from }) => from !== undefined)

type Stage = {
  readonly kind: `volume.${'backup' | 'restore' | 'bind' | 'load'}` | `workload.${'stop' | 'start'}`
  readonly pass?: MovePass
  readonly items: readonly Item[]
}

const hasDump = ({ load }: Item): boolean => load !== null

/**
 * No claim loses its volume until all folders are verified and all dumps are loaded. A claim that has lost
 * its data has nothing to keep, so it doesn't wait for the dumps of the others.
 */
const restoreStagesOf = ({ volumes, isolatesLoads }: VolumeRequest['params']): readonly Stage[] => {
  const restore: Stage = { kind: 'volume.restore', items: volumes.filter(({ isPartial }) => !isPartial) }
  // A Drover agent before 0.32.0 loads a dump in the claim's own pod.
  if (isolatesLoads !== true)
    return [
      restore,
      { kind: 'volume.bind', items: volumes },
      { kind: 'volume.load', items: volumes.filter(hasDump) },
    ]
  const lost = volumes.filter(({ isLost }) => isLost)
  const batches = [
    lost.filter((item) => !hasDump(item)),
    ...lost.filter(hasDump).map((item) => [item]),
    volumes.filter(({ isLost }) => !isLost),
  ]
  return [
    restore,
    ...batches.flatMap((items): Stage[] => [
      { kind: 'volume.load', items: items.filter(hasDump) },
      { kind: 'volume.bind', items },
    ]),
  ]
}

/** One workload moves after another, so that each is stopped only for its own last changes. */
const moveStagesOf = ({ volumes }: VolumeRequest['params']): readonly Stage[] =>
  [...Map.groupBy(volumes, ({ from }) => from?.group).values()].flatMap((items): Stage[] => [
    { kind: 'volume.backup', pass: 'first', items },
    { kind: 'volume.restore', pass: 'first', items },
    { kind: 'workload.stop', items },
    { kind: 'volume.backup', pass: 'final', items },
    { kind: 'volume.restore', pass: 'final', items },
    { kind: 'volume.bind', items },
    { kind: 'workload.start', items: items.slice(0, 1) },
  ])

type Progress = Readonly<Record<string, unknown>>

const pendingAt = ({ kind, pass, items }: Stage, done: Progress): readonly Item[] =>
  items.filter(({ volume }) => done[restoreProgressKeyOf(kind, { volume, pass })] !== true)

const currentStageOf = (params: VolumeRequest['params'], done: Progress): Stage | undefined =>
  (isVolumeMove(params) ? moveStagesOf : restoreStagesOf)(params).find(
    (one) => pendingAt(one, done).length > 0,
  )

/** Returns the claims whose workload is stopped for the last copy of their move. */
export const pausedItemsOf = (params: VolumeRequest['params'], done: Progress): readonly Item[] => {
  const stage = currentStageOf(params, done)
  return stage?.pass === 'final' ? stage.items : []
}

const optionsOfBind = ({ manifest, from }: Item) => ({
  ...(manifest && { manifest }),
  ...(from && { moves: true }),
})

const paramsFor = (
  { params }: VolumeRequest,
  item: Item,
  [{ kind, pass }, host]: readonly [Stage, Member],
) => {
  const { volume, snapshot, node, replaces, load, from, storage = params.storage } = item
  const claim = { namespace: item.claim.namespace, name: item.claim.name }
  const data = { claim, volume, restic: params.restic[host.arch] ?? '', ...(pass ? { pass } : { snapshot }) }
  const empty = hasDump(item)
  const isolated = params.isolatesLoads && { isolated: { template: item.claim, storage, node } }
  return {
    'volume.backup': { ...data, source: { storage: from?.storage, path: from?.path } },
    'volume.restore': { ...data, storage, empty },
    'volume.load': { ...data, load, ...isolated },
    'volume.bind': {
      claim: item.claim,
      volume,
      storage,
      node,
      replaces,
      empty: empty && isolated === undefined,
      ...optionsOfBind(item),
    },
    'workload.stop': { claim, volume, from: from?.volume },
    'workload.start': { volume },
  }[kind] as StepParams<Stage['kind']>
}

/** Returns the host that has or gets the files, or undefined for a step that any server can run. */
const dataHostOf = ({ kind }: Stage, { host, from }: Item): HostId | undefined => {
  if (kind === 'volume.backup') return from?.host
  return kind === 'volume.restore' ? host : undefined
}

/** An older Drover agent would lose a claim's field managers, and can't load a dump in a temporary pod. */
const serverFor = (input: PlannerInput, firstServer: Member): Member => {
  const preferred = preferredServerOf(input, firstServer)
  const isAble = (server: Member): boolean =>
    server.capability >= Capability.workingRestores && isReachable(input, server)
  return [preferred, ...startedServers(input)].find(isAble) ?? preferred
}

/** The newest snapshot must name the new volumes, in case the coordinator is lost with its record of them. */
const snapshotNewBindings = (
  input: PlannerInput,
  { id, params }: VolumeRequest,
  firstServer: Member,
): RuleResult => {
  const snapshot = missingSnapshot(input, snapshotNameForRequest(id), createMessage('why.snapshot.volumes'))
  if (snapshot === null || params.endsWithSnapshot !== true) return { kind: 'done' }
  const server = snapshotCapableServers(input).find((one) => isReachable(input, one)) ?? firstServer
  return decideForEachMember(input, [server], () => ({ action: takeSnapshotAction(input, server, snapshot) }))
}

/**
 * Fills a new volume for each claim, and binds the claim to it. A host gets one step at a time, because an
 * order that waits for hours in its queue would be abandoned.
 */
export const restoreVolumes = (input: PlannerInput, request: VolumeRequest): RuleResult => {
  const isMove = isVolumeMove(request.params)
  const done = input.view.facts.answered?.value ?? {}
  const stage = currentStageOf(request.params, done)
  const firstServer = firstServerOf(input)
  if (firstServer === undefined) return { kind: 'done' }
  if (stage === undefined) return snapshotNewBindings(input, request, firstServer)
  const server = serverFor(input, firstServer)
  const needsApi = stage.items.some((item) => dataHostOf(stage, item) === undefined)
  if (needsApi && !isApiUp(input) && input.isPredicted !== true) return ruleResult([], [waitForApi(server)])
  const byHost = Map.groupBy(pendingAt(stage, done), (item) => dataHostOf(stage, item) ?? server.id)
  const why = createMessage(isMove ? 'why.volume.move' : 'why.volume.restore', { who: request.askedBy })
  return decideForEachMember(input, membersOf(input), (host) => {
    const [item] = byHost.get(host.id) ?? []
    if (item === undefined) return null
    const action = makeAction([stage.kind, host.id], paramsFor(request, item, [stage, host]), why)
    // These steps disrupt a workload, and not the host that runs them.
    return { action: { ...action, change: null } as Action }
  })
}
