// Plans the whole recovery from the loss of hosts: the members, a snapshot if the quorum is gone, and the volumes.
import { createMessage, DroverError, formatNameList } from '@drover/protocol'
import { planClaims } from '../../backups/recovery/plan-claims.ts'
import { finding } from '../../core/planner/finding.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import type { PlanRequest } from '../plans/resolve-spec.ts'
import { planReplacements, prepareReplacements } from '../replace-host.ts'
import { assertMayRecover } from '../requests/plan-request.ts'
import { assertMayRestore, hasLostQuorum, planWithoutQuorum } from './plan-without-quorum.ts'
import {
  afterRenaming,
  describeNewNames,
  type Recovery,
  type RecoveryOptions,
  replacementsOf,
  withSuccessors,
} from './successors.ts'

const planWithQuorum = async (
  context: OperationDeps,
  cluster: ClusterRow,
  { notes = [], ...recovery }: Recovery & Pick<PlanRequest, 'notes'>,
): Promise<StoredPlan> => {
  const { by, from, among, shrinks, successions, reinstalled, hosts } = recovery
  const options = { by, shrinks, ...(from && { from }), ...(among && { among }) }
  const replacements = successions.map(({ host, successor }) => ({ host, other: successor?.name }))
  const move = await prepareReplacements(context, cluster, { ...options, replacements })
  const [renamed, current] = afterRenaming(context, cluster, recovery)
  return planReplacements(renamed, current, {
    ...options,
    ...move,
    replacements: replacementsOf(recovery),
    notes: [...describeNewNames(context, recovery), ...notes],
    recover: (target) => planClaims(renamed, current, { hosts: [...hosts], reinstalled, target }),
  })
}

export const planRecovery = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RecoveryOptions,
): Promise<StoredPlan> => {
  const recovery = await withSuccessors(context, cluster, options)
  assertMayRecover(context, cluster)
  if (
    options.restores === 'never' ||
    !hasLostQuorum(...afterRenaming(context, cluster, recovery), recovery)
  ) {
    if (recovery.spare.length === 0) return planWithQuorum(context, cluster, recovery)
    throw new DroverError(
      'request.invalid',
      `no lost host is left for ${formatNameList(recovery.spare.map(({ name }) => name))} to replace: add further hosts to the spec afterwards`,
    )
  }
  assertMayRestore(...afterRenaming(context, cluster, recovery), recovery)
  const unreplaced = recovery.successions.filter(
    ({ role, successor }) => role === 'server' && successor === undefined,
  )
  if (options.shrinks || unreplaced.length === 0) return planWithoutQuorum(context, cluster, recovery)
  const hosts = formatNameList(unreplaced.map(({ host }) => host.name))
  const notes = [finding('fatal', createMessage('finding.needs-successor', { hosts }))]
  return planWithQuorum(context, cluster, { ...recovery, notes })
}
