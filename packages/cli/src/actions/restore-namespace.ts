import type { PlanResponse } from '@drover/protocol'
import type { NamespaceRestore } from '@drover/protocol/volumes'
import { CliError } from '../cli-error.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import { shouldFollow } from '../input/shared-options.ts'
import type { Io } from '../io.ts'
import { fetchPlan } from '../queries/resources.ts'
import { awaitClaimPods, readUnreadyWorkloads, reportStoppedWorkloads } from './await-claim-pods.ts'
import { type ApprovalOptions, executePlan } from './execute-plan.ts'
import { claimsBoundBy, listWhenRecovered } from './restore-volumes.ts'

type Target = { readonly name: string; readonly namespace: string }

const planRestore = async (io: Io, params: Target, body: NamespaceRestore): Promise<PlanResponse> => {
  await io.client().call('namespace.restore', { params, body })
  return waitFor(io, {
    what: `the objects of ${params.namespace}`,
    poll: async () => {
      const { state, message, plan } = await io.client().call('namespace.progress', { params })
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
  const { name, namespace } = target
  await listWhenRecovered(io, name)
  const plan = await planRestore(io, target, body)
  const unreadyBefore = (await readUnreadyWorkloads(io, name))?.filter(
    (one) => !one.includes(` ${namespace}/`),
  )
  await executePlan(io, plan, options)
  if (plan.quiet || !shouldFollow(io, options)) return
  const claims = claimsBoundBy(plan)
  await (claims.length > 0
    ? awaitClaimPods(io, name, { claims, unreadyBefore })
    : reportStoppedWorkloads(io, name))
}
