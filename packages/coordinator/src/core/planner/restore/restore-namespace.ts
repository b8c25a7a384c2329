import {
  createMessage,
  type PlannerInput,
  type RequestOfKind,
  type RuleResult,
  hasProgress,
} from '@drover/protocol'
import { restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { membersOf } from '../cluster-state/members.ts'
import { hasPendingStages, requestedWorkOf, runVolumeSteps } from './restore-volumes.ts'

/**
 * Serves a request to restore or move volumes. If it has a namespace's objects, their settings come before
 * the volumes, because a dump is loaded with them, and their workloads after.
 */
export const restoreVolumesAndObjects = (
  input: PlannerInput,
  request: RequestOfKind<'restore-volumes'>,
): RuleResult => {
  const { objects, volumes } = request.params
  const work = requestedWorkOf(request)
  if (objects === undefined) return runVolumeSteps(input, work)
  const { namespace, id, host, emptied = [] } = objects
  const done = input.view.facts.answered?.value
  const pass = (['first', 'final'] as const).find(
    (one) => !hasProgress(done, restoreProgressKeyOf('namespace.restore', { id, pass: one })),
  )
  if (pass === undefined || (pass === 'final' && hasPendingStages(request.params, done)))
    return runVolumeSteps(input, work)
  const restored = volumes.map(({ claim }) => claim.name)
  const dumps = volumes.filter(({ load }) => load !== null).map(({ claim }) => claim.name)
  const why = createMessage('why.namespace.restore', { who: request.askedBy })
  const params = { namespace, id, pass, restored, dumps, ...(emptied.length > 0 && { emptied }) }
  const action = makeAction(['namespace.restore', host], params, why)
  return decideForEachMember(input, membersOf(input), (member) => (member.id === host ? action : null))
}
