import {
  type Action,
  createMessage,
  type PlannerInput,
  type RequestOfKind,
  type RuleResult,
} from '@drover/protocol'
import { restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember, mergeResults, ruleResult } from '../actions/rule-results.ts'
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

const STAGES = ['volume.restore', 'volume.bind', 'volume.load'] as const

const actionFor = (
  request: VolumeRequest,
  item: Item,
  [kind, host]: readonly [(typeof STAGES)[number], Member],
): Action => {
  const { restic } = request.params
  const storage = item.storage ?? request.params.storage
  const { claim, volume, snapshot, node, replaces, load } = item
  const why = createMessage('why.volume.restore', { who: request.askedBy })
  const backup = {
    claim: { namespace: claim.namespace, name: claim.name },
    volume,
    snapshot,
    restic: restic[host.arch] ?? '',
  }
  const empty = load !== null
  if (kind === 'volume.restore') return makeAction([kind, host.id], { ...backup, storage, empty }, why)
  if (kind === 'volume.load' && load !== null) return makeAction([kind, host.id], { ...backup, load }, why)
  // `change` is null, because the step disrupts a workload and not the server that runs the step.
  return {
    ...makeAction(['volume.bind', host.id], { claim, volume, storage, node, replaces, empty }, why),
    change: null,
  }
}

/**
 * Fills a new volume for each claim, binds the claims once all are verified, and then loads the dumps. A host
 * gets one step at a time, because an order that waits for hours in its queue would be abandoned.
 */
export const restoreVolumes = (input: PlannerInput, request: VolumeRequest): RuleResult => {
  const pendingAt = (kind: string): readonly Item[] =>
    request.params.volumes.filter(
      ({ volume, load }) =>
        input.view.facts.answered?.value[restoreProgressKeyOf(kind, volume)] !== true &&
        (kind !== 'volume.load' || load !== null),
    )
  const kind = STAGES.find((one) => pendingAt(one).length > 0)
  const firstServer = firstServerOf(input)
  if (kind === undefined || firstServer === undefined) return { kind: 'done' }
  const server = preferredServerOf(input, firstServer)
  if (kind !== 'volume.restore' && !isApiUp(input) && input.isPredicted !== true)
    return ruleResult([], [waitForApi(server)])
  const byHost = Map.groupBy(pendingAt(kind), ({ host }) => (kind === 'volume.restore' ? host : server.id))
  const decide = (host: Member): RuleResult => {
    const [item] = byHost.get(host.id) ?? []
    return decideForEachMember(input, [host], () =>
      item === undefined ? null : { action: actionFor(request, item, [kind, host]) },
    )
  }
  return mergeResults(membersOf(input).map(decide))
}
