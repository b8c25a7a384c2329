import {
  type Action,
  createMessage,
  type HostId,
  type Message,
  type PlannerInput,
  type RequestOfKind,
  type RuleResult,
  snapshotNameForRequest,
  type StepParams,
  hasGrownFrom,
  hasProgress,
  type Progress,
} from '@drover/protocol'
import { type MovePass, restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember, mergeResults, withWaits, decideForMember } from '../actions/rule-results.ts'
import { firstServerOf, isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { isApiUp, preferredServerOf, startedServers } from '../cluster-state/servers.ts'
import { openRequestsOf } from '../requests.ts'
import { missingSnapshot, snapshotCapableServers, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { waitForApi } from '../waits/wait.ts'

type VolumeRequest = RequestOfKind<'restore-volumes'>
type Item = VolumeRequest['params']['volumes'][number]

/** Volumes to restore or move, the reason for their steps, and the name of the snapshot that follows. */
export type VolumeWork = Pick<VolumeRequest, 'params'> & { readonly why: Message; readonly snapshot: string }

export const volumeRestoreRequestOf = (input: Pick<PlannerInput, 'requests'>): VolumeRequest | undefined =>
  openRequestsOf(input, 'restore-volumes')[0]

export const isVolumeMove = ({ volumes }: VolumeRequest['params']): boolean =>
  volumes.some(({ from }) => from !== undefined)

/** Returns the work of a request to restore or move volumes, or that of a recovery. */
export const requestedWorkOf = ({
  id,
  askedBy,
  params,
}: Pick<VolumeRequest, 'id' | 'askedBy' | 'params'>): VolumeWork => ({
  params,
  why: createMessage(isVolumeMove(params) ? 'why.volume.move' : 'why.volume.restore', { who: askedBy }),
  snapshot: snapshotNameForRequest(id),
})

type Stage = {
  readonly kind:
    | `volume.${'backup' | 'mount' | 'restore' | 'unmount' | 'bind' | 'load'}`
    | `workload.${'stop' | 'start'}`
  readonly pass?: MovePass
  readonly items: readonly Item[]
}

const startsEmpty = ({ snapshot, from }: Item): boolean => snapshot === undefined && from === undefined

const hasDump = ({ load }: Item): boolean => load !== null

const restoreStagesOf = (items: readonly Item[]): readonly Stage[] => {
  const unfilled = items.filter(({ isPartial }) => !isPartial)
  const mounted = unfilled.filter(({ mount }) => mount !== undefined)
  return [
    { kind: 'volume.mount', items: mounted },
    {
      kind: 'volume.restore',
      items: unfilled.filter((item) => item.mount === undefined || !startsEmpty(item)),
    },
    { kind: 'volume.unmount', items: mounted },
    { kind: 'volume.load', items: items.filter(hasDump) },
    { kind: 'volume.bind', items: items.filter(({ mount }) => mount !== 'existing') },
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

const pendingAt = ({ kind, pass, items }: Stage, done: Progress | undefined): readonly Item[] =>
  items.filter(({ volume }) => !hasProgress(done, restoreProgressKeyOf(kind, { volume, pass })))

/**
 * No claim loses its volume until all folders are verified and all dumps are loaded. A claim that has lost
 * its data has nothing to keep, so it goes through the stages alone, or with its set.
 */
const sequencesOf = (params: VolumeRequest['params']): readonly (readonly Stage[])[] => {
  if (isVolumeMove(params)) return [moveStagesOf(params)]
  const { volumes } = params
  const lost = volumes.filter(({ isLost }) => isLost)
  const alone = Map.groupBy(lost, ({ set, volume }) => set ?? volume).values()
  return [...alone, volumes.filter(({ isLost }) => !isLost)].map(restoreStagesOf)
}

/** `next` is the first stage that was pending with the progress `seen`. */
type Cursor = { readonly stages: readonly Stage[]; next: number; seen: Progress | undefined }

/** A plan's prediction asks once for each step, and goes on where its last round has stopped. */
const CURSORS_CACHE = new WeakMap<VolumeRequest['params'], readonly Cursor[]>()

const cursorsOf = (params: VolumeRequest['params']): readonly Cursor[] =>
  CURSORS_CACHE.getOrInsertComputed(params, () =>
    sequencesOf(params).map((stages) => ({ stages, next: 0, seen: undefined })),
  )

const currentStagesOf = (params: VolumeRequest['params'], done: Progress | undefined): readonly Stage[] =>
  cursorsOf(params).flatMap((cursor) => {
    if (done === undefined || cursor.seen === undefined || !hasGrownFrom(done, cursor.seen)) cursor.next = 0
    cursor.seen = done
    for (; ; cursor.next += 1) {
      const stage = cursor.stages[cursor.next]
      if (stage === undefined || pendingAt(stage, done).length > 0) return stage ?? []
    }
  })

export const isVolumeDone = (item: Item, done: Progress | undefined): boolean =>
  restoreStagesOf([item]).every((stage) => pendingAt(stage, done).length === 0)

export const hasPendingStages = (params: VolumeRequest['params'], done: Progress | undefined): boolean =>
  currentStagesOf(params, done).length > 0

export const hasMoveBegun = ({ view }: PlannerInput, params: VolumeRequest['params']): boolean =>
  cursorsOf(params).some(({ stages }) =>
    stages.some((one) => pendingAt(one, view.facts.answered?.value).length < one.items.length),
  )

/** Returns the claims whose workload is stopped for the last copy of their move. */
export const pausedItemsOf = (params: VolumeRequest['params'], done: Progress | undefined): readonly Item[] =>
  currentStagesOf(params, done).flatMap(({ pass, items }) => (pass === 'final' ? items : []))

/** The key in a run's progress that marks a step which won't be sent again until the run is retried. */
export const givenUpKeyOf = (progressKey: string): string => `given up ${progressKey}`

const optionsOfMount = ({ mount }: Item) => mount && { provisioned: true }

const bindingOf = ({ params }: VolumeWork, item: Item) => {
  const { claim, volume, node, replaces, manifest, from, storage = params.storage } = item
  const options = { ...(manifest && { manifest }), ...(from && { moves: true }), ...optionsOfMount(item) }
  return { claim, volume, storage, node, replaces, empty: false, ...options }
}

/** The first step of a set binds all its claims, and the others find their work done. */
const bindParamsOf = (work: VolumeWork, item: Item) => {
  if (item.set === undefined) return bindingOf(work, item)
  const others = work.params.volumes.filter(({ set, volume }) => set === item.set && volume !== item.volume)
  return { ...bindingOf(work, item), others: others.map((one) => bindingOf(work, one)) }
}

const paramsFor = (work: VolumeWork, item: Item, [{ kind, pass }, host]: readonly [Stage, Member]) => {
  const { params } = work
  const { volume, snapshot, node, load, from, storage = params.storage } = item
  const claim = { namespace: item.claim.namespace, name: item.claim.name }
  const data = { claim, volume, restic: params.restic[host.arch] ?? '', ...(pass ? { pass } : { snapshot }) }
  const provisioned = optionsOfMount(item)
  const isolated = { template: item.claim, storage, node }
  return {
    'volume.backup': { ...data, source: { storage: from?.storage, path: from?.path } },
    'volume.restore': startsEmpty(item)
      ? { claim, volume, storage, empty: true }
      : { ...data, storage, empty: hasDump(item), ...provisioned },
    'volume.mount': { claim: item.claim, volume, node, exists: item.mount === 'existing' },
    'volume.unmount': { claim, volume },
    'volume.load': { ...data, load, isolated, ...provisioned },
    'volume.bind': bindParamsOf(work, item),
    'workload.stop': { claim, volume, from: from?.volume },
    'workload.start': { volume },
  }[kind] as StepParams<Stage['kind']>
}

/** Returns the host that has or gets the files, or undefined for a step that any server can run. */
const dataHostOf = ({ kind }: Stage, { host, from }: Item): HostId | undefined => {
  if (kind === 'volume.backup') return from?.host
  return kind === 'volume.restore' ? host : undefined
}

const SERVER_STEP = /^(?:volume\.(?:bind|load|mount|unmount)|workload\.)/

const isServing = ({ own }: Member): boolean => own.k3s?.state === 'active'

/** A server keeps the steps while it runs one, so that no other repeats it. */
const serverFor = (input: PlannerInput, firstServer: Member): Member => {
  const preferred = preferredServerOf(input, firstServer)
  const able = [preferred, ...startedServers(input)].filter((server) => isReachable(input, server))
  const isBusy = ({ id }: Member): boolean =>
    input.open.some(({ host, kind }) => host === id && SERVER_STEP.test(kind))
  return able.find(isBusy) ?? able.find(isServing) ?? able[0] ?? preferred
}

/** The newest snapshot must name the new volumes, in case the coordinator is lost with its record of them. */
export const snapshotNewBindings = (
  input: PlannerInput,
  { snapshot: name, params }: VolumeWork,
): RuleResult => {
  const firstServer = firstServerOf(input)
  const snapshot = missingSnapshot(input, name, createMessage('why.snapshot.volumes'))
  if (snapshot === null || params.endsWithSnapshot !== true || firstServer === undefined)
    return { kind: 'done' }
  const server =
    snapshotCapableServers(input).find((one) => isReachable(input, one) && !isLeaving(input, one.id)) ??
    firstServer
  return decideForMember(input, server, takeSnapshotAction(input, server, snapshot))
}

type DueStep = { readonly stage: Stage; readonly item: Item }

/**
 * A host gets one long step at a time, because an order that waits for hours in its queue would be abandoned.
 * A bind is short, and needn't wait for those.
 */
const sendOneAtATime = (input: PlannerInput, work: VolumeWork, steps: readonly DueStep[]): RuleResult => {
  const firstServer = firstServerOf(input)
  if (firstServer === undefined) return { kind: 'done' }
  const server = serverFor(input, firstServer)
  const hasApi = (isApiUp(input) && isServing(server)) || input.isPredicted === true
  const possible = steps.filter(({ stage, item }) => hasApi || dataHostOf(stage, item) !== undefined)
  const isInFlight = ({ key }: Action): boolean => input.open.some((order) => order.key === key)
  const queues = Map.groupBy(possible, ({ stage }) => stage.kind === 'volume.bind').values()
  const results = [...queues].map((queue) => {
    const byHost = Map.groupBy(queue, ({ stage, item }) => dataHostOf(stage, item) ?? server.id)
    return decideForEachMember(input, membersOf(input), (host) => {
      // Only a step in flight goes before the first, and a plan's many rounds have none.
      const actions = (byHost.get(host.id) ?? [])
        .slice(0, input.open.length === 0 ? 1 : undefined)
        .map(
          ({ stage, item }) =>
            makeAction([stage.kind, host.id], paramsFor(work, item, [stage, host]), work.why) as Action,
        )
      const action = actions.find(isInFlight) ?? actions[0]
      // These steps disrupt a workload, and not the host that runs them.
      return action === undefined ? null : { ...action, change: null }
    })
  })
  return withWaits(mergeResults(results), possible.length < steps.length ? [waitForApi(server)] : [])
}

/** Returns the next steps, and apart from them those that have failed for good. */
export const nextVolumeSteps = (
  input: PlannerInput,
  work: VolumeWork,
): Readonly<Record<'due' | 'givenUp', RuleResult>> => {
  const done = input.view.facts.answered?.value
  const steps = currentStagesOf(work.params, done).flatMap((stage) =>
    pendingAt(stage, done).map((item) => ({ stage, item })),
  )
  const { due = [], givenUp = [] } = Object.groupBy(steps, ({ stage: { kind, pass }, item: { volume } }) =>
    hasProgress(done, givenUpKeyOf(restoreProgressKeyOf(kind, { volume, pass }))) ? 'givenUp' : 'due',
  )
  return { due: sendOneAtATime(input, work, due), givenUp: sendOneAtATime(input, work, givenUp) }
}

/**
 * Fills a new volume for each claim, and binds the claim to it. A step that has failed for good comes last,
 * because the run stops there.
 */
export const runVolumeSteps = (input: PlannerInput, work: VolumeWork): RuleResult => {
  const { due, givenUp } = nextVolumeSteps(input, work)
  return [due, givenUp].find(({ kind }) => kind !== 'done') ?? snapshotNewBindings(input, work)
}
