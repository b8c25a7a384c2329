import { DroverError } from '@drover/protocol'
import { kubernetesRolesOf, type PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import type { Context } from '../../fleet/context.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { Principal } from '../../store/api-tokens.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { kubeconfigView, recordsOf, updateRecords } from './records.ts'
import { removeBindings } from './remove-bindings.ts'

const mayRevoke = ({ name, role }: Principal, record: KubeconfigRecord): boolean =>
  role === 'admin' || (record.user === name && kubernetesRolesOf(role).includes(record.role))

/**
 * Revokes the kubeconfig with this ID, or all of the user with this name. Revoking one again deletes its
 * binding again. The revocation is stored first, so a background task finishes it if no server can now.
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
  const error = await removeBindings(context, cluster, { by: principal.name })
  if (error !== null)
    throw new DroverError('kubeconfig.pending', `the kubeconfig may still work (${error.message})`)
  return recordsOf(context.state, cluster)
    .filter(({ id }) => ids.includes(id))
    .map((record) => kubeconfigView(context, cluster, record))
}
