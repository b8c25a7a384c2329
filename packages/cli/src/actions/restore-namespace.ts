import type { PlanResponse } from '@drover/protocol'
import type { NamespaceRestore } from '@drover/protocol/volumes'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import { shouldFollow } from '../input/shared-options.ts'
import type { Io } from '../io.ts'
import { fetchPlan } from '../queries/resources.ts'
import { awaitClaimPods, awaitWorkloads, isInNamespace, readUnreadyWorkloads } from './await-claim-pods.ts'
import { type ApprovalOptions, executePlan } from './execute-plan.ts'
import { claimsBoundBy, listWhenRecovered } from './restore-volumes.ts'
import { sanitizeLines } from '../sanitize-text.ts'

type Target = { readonly name: string; readonly namespace: string }

const planRestore = async (io: Io, params: Target, body: NamespaceRestore): Promise<PlanResponse> => {
  const { id } = await io.client().call('namespace.restore', { params, body })
  return waitFor(io, {
    what: `the objects of ${params.namespace}`,
    poll: async () => {
      const { state, message, plan } = await io.client().call('namespace.progress', { params, query: { id } })
      if (state === 'failed') throw new CliError(1, message)
      return plan === null ? new Pending(`${message} …`) : fetchPlan(io, plan)
    },
  })
}

/** Restores a namespace's objects and data, and waits for its workloads. */
export const restoreNamespace = async (
  io: Io,
  target: Target,
  { body, ...options }: ApprovalOptions & { readonly body: NamespaceRestore },
): Promise<void> => {
  await listWhenRecovered(io, target.name)
  const plan = await planRestore(io, target, body)
  await withNamespaceWorkloads(io, { plan, ...options }, () => executePlan(io, plan, options))
}

/**
 * Runs a plan. If it restores a namespace and the command waits, it then shows the result, and waits for all
 * replicas. A repeated command that finds nothing to restore waits too, so that it doesn't hide a failure.
 */
export const withNamespaceWorkloads = async (
  io: Io,
  { plan, wait }: Pick<ApprovalOptions, 'wait'> & { readonly plan: PlanResponse },
  run: () => Promise<void>,
): Promise<void> => {
  const { cluster, findings } = plan
  const source = findings.find(({ said }) => said.code === 'finding.namespace-snapshot')
  if (source === undefined || !shouldFollow(io, { wait })) return run()
  const namespace = String(source.said.args['namespace'])
  const unready = await readUnreadyWorkloads(io, cluster)
  const unreadyBefore = unready?.filter((one) => !isInNamespace(one, namespace))
  // A restore that leaves something out throws, and has a result all the same.
  await run().finally(() => showResult(io, plan, namespace))
  const claims = claimsBoundBy(plan)
  if (claims.length > 0) await awaitClaimPods(io, cluster, { claims, unreadyBefore })
  await awaitWorkloads(io, cluster, { namespace })
}

const showResult = async (io: Io, { id }: PlanResponse, namespace: string): Promise<void> => {
  const restored = (await fetchPlan(io, id).catch(nullOnCliError))?.restored
  if (restored === undefined) return
  const { kinds, differences } = restored
  const counts = Object.entries(kinds).map(([kind, count]) => `${kind} (${String(count)})`)
  io.out(
    sanitizeLines([
      '',
      ...(counts.length > 0 ? [`Restored for ${namespace}: ${counts.join(', ')}.`] : []),
      differences.length === 0 ? 'Nothing differs from the snapshot.' : 'This differs from the snapshot:',
      ...differences.map((line) => `  ${line}`),
    ]),
  )
}
