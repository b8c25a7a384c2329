import { createMessage, DroverError, MINUTE_MS, STEPS, type Time, TIME_LIMITS_MS } from '@drover/protocol'
import {
  type IssuedKubeconfig,
  KUBECONFIG_MINUTES,
  type KubeconfigBody,
  kubernetesRolesOf,
  readKubeconfigId,
} from '@drover/protocol/kubeconfig'
import type { Context } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { apiUrl } from '../../core/api-url.ts'
import { kubeconfigLimitRefusalOf } from '../../core/kubeconfig-limit.ts'
import type { HostRow } from '../../store/hosts.ts'
import { requireServerId } from '../requests/requests.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isRevoked, recordsOf } from '../../fleet/state/kubeconfigs.ts'
import { servedIncarnationOf } from '../../fleet/state/served-data.ts'
import { kubeconfigView, updateRecords } from './records.ts'
import { findServers, runOnAnyServer, type StepOutcome } from './run-on-server.ts'
import { formatUtcMinute } from '@drover/protocol/summary'

const minutesOf = (
  { forMinutes: wanted, everyday }: KubeconfigBody,
  tokenEndsAt: Time,
  now: Time,
): number => {
  const left = Math.floor((tokenEndsAt - now) / MINUTE_MS)
  const usual = KUBECONFIG_MINUTES[everyday === true ? 'everyday' : 'default']
  if (left >= (wanted ?? KUBECONFIG_MINUTES.min)) return wanted ?? Math.min(usual, left)
  throw new DroverError(
    'auth.forbidden',
    `your token expires on ${formatUtcMinute(tokenEndsAt)} UTC, and a kubeconfig can't outlast it`,
  )
}

/** Checks that the caller may have what the body asks for, and builds its record. */
const newRecord = (body: KubeconfigBody, { name, role, token }: Principal, now: Time): KubeconfigRecord => {
  const user = body.user ?? name
  if (token === null) throw new DroverError('auth.missing', 'this needs an API token')
  if (user !== name && role !== 'admin')
    throw new DroverError(
      'auth.forbidden',
      `your role is ${role}, and only an admin may issue for someone else`,
    )
  if (body.everyday === true && role !== 'admin')
    throw new DroverError(
      'auth.forbidden',
      `your role is ${role}, and only an admin may get an everyday kubeconfig`,
    )
  const allowed = kubernetesRolesOf(role)
  if (!allowed.includes(body.role))
    throw new DroverError(
      'auth.forbidden',
      `your role is ${role}, so your kubeconfig can have the role ${allowed.join(' or ')}, but not ${body.role}`,
    )
  const id = readKubeconfigId(body.request, user)
  if (id === null)
    throw new DroverError(
      'request.invalid',
      `request must be a certificate request for a P-256 key, with nothing but the common name drover:${user}:kc-HASH`,
    )
  return {
    id,
    user,
    role: body.role,
    issuedBy: name,
    issuedAt: now,
    expiresAt: now + minutesOf(body, token.expires_at, now) * MINUTE_MS,
    revokedBy: null,
    revokedAt: null,
    token: token.id,
    boundIn: null,
    removedIn: null,
    ...(body.everyday === true && { csr: body.request }),
  }
}

const addRecord = (context: Context, cluster: ClusterRow, record: KubeconfigRecord): Promise<void> =>
  updateRecords(context, cluster, (records) => {
    if (context.removals.has(record.id) || records.some(({ id }) => id === record.id))
      throw new DroverError('resource.conflict', 'this key has been used before: create a new one')
    const own = records.filter(({ user }) => user === record.user)
    const refusal = kubeconfigLimitRefusalOf(
      own.map((one) => kubeconfigView(context, cluster, one)),
      { user: record.user, cluster: cluster.name },
    )
    if (refusal !== null) throw new DroverError('resource.conflict', refusal)
    return [...records, record]
  })

/**
 * Returns the record to store after the step. If a failed step may have left a binding behind, the record is
 * kept as revoked so that the binding is cleaned up.
 */
const recordAfter = (
  record: KubeconfigRecord,
  outcome: StepOutcome,
  incarnation: number,
): KubeconfigRecord[] => {
  // A revocation during the step may have run before the binding existed, so any revocation must be repeated.
  if ('result' in outcome) return [{ ...record, boundIn: incarnation, removedIn: null }]
  return outcome.mayHaveRun ? [{ ...record, revokedAt: record.issuedAt, removedIn: null }] : []
}

const requireServers = ({ state }: Context, cluster: ClusterRow, only?: string): readonly HostRow[] => {
  const servers = findServers(state, cluster, only)
  if (servers instanceof DroverError) throw servers
  return servers
}

type Signing = {
  readonly record: KubeconfigRecord
  readonly csr: string
  readonly servers: readonly HostRow[]
  readonly incarnation: number
  readonly signal?: AbortSignal
}

const signAndBind = (
  context: Context,
  cluster: ClusterRow,
  { record, csr, servers, incarnation, signal }: Signing,
): Promise<StepOutcome> => {
  const { user, role, issuedAt, issuedBy, expiresAt } = record
  const minutes = (expiresAt - issuedAt) / MINUTE_MS
  const params = { cluster: cluster.spec.cluster, incarnation, user, role, csr, minutes, expiresAt }
  const why = createMessage('why.kubeconfig', { who: issuedBy })
  return runOnAnyServer(context, {
    cluster,
    servers,
    by: issuedBy,
    signal,
    // An everyday kubeconfig follows an installation or a restore, when a slow server is still busy.
    ...(record.csr !== undefined && { timeoutMs: TIME_LIMITS_MS.step }),
    action: (server) => makeAction(['kubeconfig.issue', server.id], params, why),
  })
}

/**
 * Binds an everyday kubeconfig again after a restore. Its holder's certificate names the same user as the new
 * one, which is discarded. If the servers' policy forbids that, it becomes an ordinary kubeconfig.
 */
export const bindAgain = async (
  context: Context,
  cluster: ClusterRow,
  { record, signal }: Required<Pick<Signing, 'record' | 'signal'>>,
): Promise<void> => {
  const { id, csr = '' } = record
  const servers = requireServers(context, cluster)
  const incarnation = servedIncarnationOf(context.state, cluster)
  const outcome = await signAndBind(context, cluster, { record, csr, servers, incarnation, signal })
  const isDenied = 'error' in outcome && outcome.error.code === 'kubeconfig.denied'
  const update = (one: KubeconfigRecord): KubeconfigRecord => {
    const { csr: _csr, ...ordinary } = one
    if (isDenied) return ordinary
    return { ...one, removedIn: null, ...('result' in outcome && { boundIn: incarnation }) }
  }
  await updateRecords(context, cluster, (records) =>
    records.map((one) => (one.id === id ? update(one) : one)),
  )
  if ('error' in outcome && !isDenied) throw outcome.error
}

/** Records a personal kubeconfig, and has a server sign its certificate and bind its role. */
export const issueKubeconfig = async (
  context: Context,
  cluster: ClusterRow,
  { body, principal }: { readonly body: KubeconfigBody; readonly principal: Principal },
): Promise<IssuedKubeconfig> => {
  const record = newRecord(body, principal, context.wallTime())
  const { apiEndpoint, node } = cluster.resolved
  const named = body.server === undefined ? undefined : node[requireServerId(context, cluster, body.server)]
  const servers = requireServers(context, cluster, body.server)
  const { id } = record
  const incarnation = servedIncarnationOf(context.state, cluster)
  await addRecord(context, cluster, record)
  const outcome = await signAndBind(context, cluster, { record, csr: body.request, servers, incarnation })
  await updateRecords(context, cluster, (records) =>
    records.flatMap((one) => (one.id === id ? recordAfter(one, outcome, incarnation) : [one])),
  )
  if ('error' in outcome) throw outcome.error
  const stored = recordsOf(context.state, cluster).find((one) => one.id === id)
  if (stored === undefined || isRevoked(context, stored))
    throw new DroverError('resource.conflict', 'the kubeconfig was revoked while it was being issued')
  const result = STEPS['kubeconfig.issue'].result.safeParse(outcome.result).data
  if (result === undefined)
    throw new DroverError('kubeconfig.unavailable', "the server's answer can't be read")
  return { ...kubeconfigView(context, cluster, stored), ...result, server: apiUrl(named?.ip ?? apiEndpoint) }
}
