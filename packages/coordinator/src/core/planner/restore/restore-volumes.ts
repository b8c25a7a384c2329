import {
  type Action,
  createMessage,
  type HostId,
  type PlannerInput,
  type RequestOfKind,
  type RuleResult,
  type StepParams,
} from '@drover/protocol'
import { type MovePass, restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember, ruleResult } from '../actions/rule-results.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import { isRequestOfKind } from '../requests.ts'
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

/** The claims are bound once all volumes are verified, and the dumps are loaded last. */
const restoreStagesOf = (items: readonly Item[]): readonly Stage[] => [
  { kind: 'volume.restore', items },
  { kind: 'volume.bind', items },
  { kind: 'volume.load', items: items.filter(({ load }) => load !== null) },
]

/** One workload moves after another, so that each is stopped only for its own last changes. */
const moveStagesOf = (all: readonly Item[]): readonly Stage[] =>
  [...Map.groupBy(all, ({ from }) => from?.group).values()].flatMap((items): Stage[] => [
    { kind: 'volume.backup', pass: 'first', items },
    { kind: 'volume.restore', pass: 'first', items },
    { kind: 'workload.stop', items },
    { kind: 'volume.backup', pass: 'final', items },
    { kind: 'volume.restore', pass: 'final', items },
    { kind: 'volume.bind', items },
    { kind: 'workload.start', items: items.slice(0, 1) },
  ])

const paramsFor = (
  { params }: VolumeRequest,
  item: Item,
  [{ kind, pass }, host]: readonly [Stage, Member],
) => {
  const { volume, snapshot, node, replaces, load, from, storage = params.storage } = item
  const claim = { namespace: item.claim.namespace, name: item.claim.name }
  const data = { claim, volume, restic: params.restic[host.arch] ?? '', ...(pass ? { pass } : { snapshot }) }
  const empty = load !== null
  return {
    'volume.backup': { ...data, source: { storage: from?.storage, path: from?.path } },
    'volume.restore': { ...data, storage, empty },
    'volume.load': { ...data, load },
    'volume.bind': {
      claim: item.claim,
      volume,
      storage,
      node,
      replaces,
      empty,
      ...(from && { moves: true }),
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

/**
 * Fills a new volume for each claim, and binds the claim to it. A host gets one step at a time, because an
 * order that waits for hours in its queue would be abandoned.
 */
export const restoreVolumes = (input: PlannerInput, request: VolumeRequest): RuleResult => {
  const isMove = isVolumeMove(request.params)
  const pendingAt = ({ kind, pass, items }: Stage): readonly Item[] =>
    items.filter(
      ({ volume }) => input.view.facts.answered?.value[restoreProgressKeyOf(kind, { volume, pass })] !== true,
    )
  const stage = (isMove ? moveStagesOf : restoreStagesOf)(request.params.volumes).find(
    (one) => pendingAt(one).length > 0,
  )
  const firstServer = firstServerOf(input)
  if (stage === undefined || firstServer === undefined) return { kind: 'done' }
  const server = preferredServerOf(input, firstServer)
  const needsApi = stage.items.some((item) => dataHostOf(stage, item) === undefined)
  if (needsApi && !isApiUp(input) && input.isPredicted !== true) return ruleResult([], [waitForApi(server)])
  const byHost = Map.groupBy(pendingAt(stage), (item) => dataHostOf(stage, item) ?? server.id)
  const why = createMessage(isMove ? 'why.volume.move' : 'why.volume.restore', { who: request.askedBy })
  return decideForEachMember(input, membersOf(input), (host) => {
    const [item] = byHost.get(host.id) ?? []
    if (item === undefined) return null
    const action = makeAction([stage.kind, host.id], paramsFor(request, item, [stage, host]), why)
    // These steps disrupt a workload, and not the host that runs them.
    return { action: { ...action, change: null } as Action }
  })
}
