import { createMessage, DroverError, STEPS, type Time } from '@drover/protocol'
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
import { requireServerId } from '../requests/requests.ts'
import type { KubeconfigRecord } from '../../store/setting-values.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { isRevoked, kubeconfigView, recordsOf, servedIncarnationOf, updateRecords } from './records.ts'
import { findServers, runOnAnyServer, type StepOutcome } from './run-on-server.ts'

const MINUTE_MS = 60_000
/** Bounds the stored list, which a viewer could otherwise grow without limit. */
const MAX_PER_USER = 200

const minutesOf = (wanted: number | undefined, tokenEndsAt: Time, now: Time): number => {
  const left = Math.floor((tokenEndsAt - now) / MINUTE_MS)
  if (left >= (wanted ?? KUBECONFIG_MINUTES.min)) return wanted ?? Math.min(KUBECONFIG_MINUTES.default, left)
  const until = new Date(tokenEndsAt).toISOString().slice(0, 16).replace('T', ' ')
  throw new DroverError(
    'auth.forbidden',
    `your token expires on ${until} UTC, and a kubeconfig can't outlast it`,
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
    expiresAt: now + minutesOf(body.forMinutes, token.expires_at, now) * MINUTE_MS,
    revokedBy: null,
    revokedAt: null,
    token: token.id,
    boundIn: null,
    removedIn: null,
  }
}

const addRecord = (context: Context, cluster: ClusterRow, record: KubeconfigRecord): Promise<void> =>
  updateRecords(context, cluster, (records) => {
    if (context.removals.has(record.id) || records.some(({ id }) => id === record.id))
      throw new DroverError('resource.conflict', 'this key has been used before: create a new one')
    if (records.filter(({ user }) => user === record.user).length >= MAX_PER_USER)
      throw new DroverError(
        'resource.conflict',
        `${record.user} has ${String(MAX_PER_USER)} kubeconfigs of ${cluster.name}: wait until one expires`,
      )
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

/** Records a personal kubeconfig, and has a server sign its certificate and bind its role. */
export const issueKubeconfig = async (
  context: Context,
  cluster: ClusterRow,
  { body, principal }: { readonly body: KubeconfigBody; readonly principal: Principal },
): Promise<IssuedKubeconfig> => {
  const record = newRecord(body, principal, context.wallTime())
  const { apiEndpoint, node } = cluster.resolved
  const named = body.server === undefined ? undefined : node[requireServerId(context, cluster, body.server)]
  const servers = findServers(context.state, cluster, body.server)
  if (servers instanceof DroverError) throw servers
  const { id, user, role, issuedAt, expiresAt } = record
  const incarnation = servedIncarnationOf(context.state, cluster)
  const minutes = (expiresAt - issuedAt) / MINUTE_MS
  const params = {
    cluster: cluster.spec.cluster,
    incarnation,
    user,
    role,
    csr: body.request,
    minutes,
    expiresAt,
  }
  const why = createMessage('why.kubeconfig', { who: principal.name })
  await addRecord(context, cluster, record)
  const outcome = await runOnAnyServer(context, {
    cluster,
    servers,
    by: principal.name,
    action: (server) => makeAction(['kubeconfig.issue', server.id], params, why),
  })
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
