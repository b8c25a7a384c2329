import { createMessage, DroverError, STEPS } from '@drover/protocol'
import { kubernetesRolesOf, type PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import type { Context } from '../../fleet/context.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { bindAgain } from './issue.ts'
import { recordsOf } from '../../fleet/state/kubeconfigs.ts'
import { servedIncarnationOf } from '../../fleet/state/served-data.ts'
import { kubeconfigView, stateOf, updateRecords } from './records.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { Task } from '../../fleet/task.ts'
import { findServers, runOnAnyServer } from './run-on-server.ts'

/** The most IDs that each list of the step takes. */
const BATCH_SIZE = 200

type RevocationWork = {
  readonly remove: readonly KubeconfigRecord[]
  readonly find: readonly KubeconfigRecord[]
}

/** Returns the kubeconfigs whose binding has to go, and those whose binding a restore may have removed. */
const dueWorkOf = (context: Context, cluster: ClusterRow): RevocationWork => {
  const records = recordsOf(context.state, cluster)
  const inState = (state: string) => records.filter((one) => stateOf(context, cluster, one) === state)
  const isUnchecked = ({ boundIn }: KubeconfigRecord): boolean =>
    boundIn !== null && boundIn !== servedIncarnationOf(context.state, cluster)
  return {
    remove: [...inState('revoking'), ...inState('expired')].slice(0, BATCH_SIZE),
    find: inState('active').filter(isUnchecked).slice(0, BATCH_SIZE),
  }
}

type RevocationResult = RevocationWork & {
  readonly missing: readonly string[]
  readonly incarnation: number
  readonly now: number
}

/** Records are compared by identity, so that one that changed during the step is handled again. */
const recordAfter = (record: KubeconfigRecord, done: RevocationResult): KubeconfigRecord[] => {
  const { incarnation, now } = done
  if (done.remove.includes(record)) {
    const revoked = record.revokedAt === null ? { revokedAt: now, revokedBy: 'drover' } : {}
    return record.expiresAt <= now ? [] : [{ ...record, ...revoked, removedIn: incarnation }]
  }
  if (!done.find.includes(record)) return [record]
  if (!done.missing.includes(record.id)) return [{ ...record, boundIn: incarnation }]
  // An everyday kubeconfig stays due until it is bound again.
  return [
    record.csr === undefined
      ? { ...record, revokedAt: now, revokedBy: 'restore', removedIn: incarnation }
      : record,
  ]
}

/** Has a server delete the bindings of revoked and expired kubeconfigs. Returns the error if none could. */
const removeBindings = async (
  context: Context,
  cluster: ClusterRow,
  { by, signal }: { readonly by: string; readonly signal?: AbortSignal },
): Promise<DroverError | null> => {
  const servers = findServers(context.state, cluster)
  if (servers instanceof DroverError) return servers
  const now = context.wallTime()
  const incarnation = servedIncarnationOf(context.state, cluster)
  const work = dueWorkOf(context, cluster)
  const params = {
    cluster: cluster.spec.cluster,
    incarnation,
    remove: work.remove.map(({ id }) => id),
    expiredAt: now,
    find: work.find.map(({ id }) => id),
  }
  const why = createMessage('why.kubeconfig.revoke')
  const outcome = await runOnAnyServer(context, {
    cluster,
    servers,
    by,
    signal,
    action: (server) => makeAction(['kubeconfig.revoke', server.id], params, why),
  })
  if ('error' in outcome) return outcome.error
  const missing = STEPS['kubeconfig.revoke'].result.safeParse(outcome.result).data?.missing ?? []
  await updateRecords(context, cluster, (records) =>
    records.flatMap((record) => recordAfter(record, { ...work, missing, incarnation, now })),
  )
  return null
}

export const KUBECONFIG_TASK: Task = {
  name: 'end-kubeconfigs',
  summary:
    'Removes the bindings of revoked and expired personal kubeconfigs, and corrects them after a restore',
  everyMs: 2000,
  isDue: (context, cluster) => {
    const { remove, find } = dueWorkOf(context, cluster)
    const servers = remove.length + find.length === 0 ? [] : findServers(context.state, cluster)
    // An attempt before the API is up would start a backoff, during which restored bindings still work.
    return (
      !(servers instanceof DroverError) && servers.some(({ facts }) => facts?.value.cluster?.ready === true)
    )
  },
  perCluster: async (context, cluster, signal) => {
    const error = await removeBindings(context, cluster, { by: 'kubeconfigs', signal })
    if (error !== null) throw error
    const unbound = dueWorkOf(context, cluster).find.findLast(({ csr }) => csr !== undefined)
    if (unbound !== undefined) await bindAgain(context, cluster, { record: unbound, signal })
  },
}

const mayRevoke = ({ name, role }: Principal, record: KubeconfigRecord): boolean =>
  role === 'admin' || (record.user === name && kubernetesRolesOf(role).includes(record.role))

/**
 * Revokes the kubeconfig with this ID, or all kubeconfigs of the user with this name. Repeating a revocation
 * deletes the binding again. The revocation is stored first, so that a background task can finish it if no
 * server is available now.
 */
export const revokeKubeconfigs = async (
  context: Context,
  cluster: ClusterRow,
  { target, principal }: { readonly target: string; readonly principal: Principal },
): Promise<PersonalKubeconfig[]> => {
  const now = context.wallTime()
  const isTarget = ({ id, user, expiresAt }: KubeconfigRecord): boolean =>
    expiresAt > now && (id === target || user.toLowerCase() === target.toLowerCase())
  const found = recordsOf(context.state, cluster).filter(isTarget)
  if (found.length === 0)
    throw new DroverError(
      'resource.unknown',
      `${cluster.name} has no kubeconfig with the ID or user ${target}`,
    )
  const other = found.find((record) => !mayRevoke(principal, record))
  if (other !== undefined)
    throw new DroverError(
      'auth.forbidden',
      `your role is ${principal.role}, so you can't revoke ${other.user}'s kubeconfig ${other.id} with the role ${other.role}`,
    )
  const ids = found.map(({ id }) => id)
  const revoke = (record: KubeconfigRecord): KubeconfigRecord => ({
    ...record,
    ...(record.revokedAt === null ? { revokedAt: now, revokedBy: principal.name } : {}),
    removedIn: null,
  })
  await updateRecords(context, cluster, (all) => all.map((one) => (ids.includes(one.id) ? revoke(one) : one)))
  context.removals.add(ids)
  const due = recordsOf(context.state, cluster).filter((one) => stateOf(context, cluster, one) === 'revoking')
  for (let left = due.length; left > 0; left -= BATCH_SIZE) {
    const error = await removeBindings(context, cluster, { by: principal.name })
    if (error !== null)
      throw new DroverError('kubeconfig.pending', `the kubeconfig may still work (${error.message})`)
  }
  return recordsOf(context.state, cluster)
    .filter(({ id }) => ids.includes(id))
    .map((record) => kubeconfigView(context, cluster, record))
}
