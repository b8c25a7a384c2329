import { CredentialGenerationsSchema, createMessage } from '@drover/protocol'
import { fromUtf8, utf8 } from '@drover/protocol/node'
import * as z from 'zod'
import { commit } from '../../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import type { Changes } from '../../../store/changes.ts'
import type { OrderRow } from '../../../store/orders.ts'
import { encryptSecret, readSecret, secretId, type SecretRow } from '../../../store/secrets.ts'
import { withReportedRotations } from '../token-holders.ts'
import { unsealReportedTokens } from './adopted-tokens.ts'
import { storedTokenRevisions } from './cluster-tokens.ts'
import { tokenSecretName } from './order-secret.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'

type Deps = CommitDeps & Pick<Context, 'keys' | 'log'>

const ResultSchema = z.object({ held: CredentialGenerationsSchema })

type Token = { readonly kind: string; readonly revision: number; readonly value: string }

/**
 * Returns the secret rows that store a token reported by a server. A different token stored under the same
 * revision is moved to an unused one, because snapshots may still need it.
 */
const rowsFor = async (
  context: Deps,
  cluster: string,
  { kind, revision, value }: Token,
): Promise<SecretRow[]> => {
  const { db, keys, now } = context
  const idOf = (number: number): string => secretId(cluster, tokenSecretName(kind, number))
  const box = (number: number, bytes: Uint8Array): Promise<SecretRow> =>
    encryptSecret({ id: idOf(number), value: bytes, kek: keys.kek, now: now() })
  const revisions = await storedTokenRevisions(context, cluster, kind)
  if (!revisions.includes(revision)) return [await box(revision, utf8(value))]
  const stored = await readSecret(db, idOf(revision), keys.kek)
  if (fromUtf8(stored) === value) return []
  return [await box(Math.max(...revisions) + 1, stored), await box(revision, utf8(value))]
}

const changesFor = async (context: Deps, order: OrderRow): Promise<Changes | null> => {
  const cluster = context.state.clusters.get(order.cluster)
  const result = ResultSchema.safeParse(order.state.kind === 'done' ? order.state.result : null)
  const tokens = await unsealReportedTokens(context, order)
  if (cluster?.resolved.roles[order.host] !== 'server' || !result.success || tokens === null) return null
  const { held } = result.data
  const rows = (kind: string, value: string): Promise<SecretRow[]> =>
    rowsFor(context, cluster.name, { kind, revision: held[kind] ?? 0, value })
  const host = hostNameOf(context.state, order.host)
  const message = createMessage('recovery.tokens-taken', { cluster: cluster.name, host })
  return {
    replacedSecrets: [
      ...(await rows('server-token', tokens.server)),
      ...(await rows('agent-token', tokens.agent)),
    ],
    clusters: [{ ...cluster, resolved: withReportedRotations(cluster.resolved, [held]) }],
    events: [{ at: context.now(), cluster: cluster.name, host, said: message }],
  }
}

/**
 * Stores the tokens from a finished `tokens.read` order, or records why there are none. Only the cluster's
 * latest such order since startup counts; all others are ignored.
 */
export const storeReportedTokens = async (context: Deps, order: OrderRow): Promise<void> => {
  const { tokenReads } = context.state.recovery
  const read = tokenReads.get(order.cluster)
  if (read?.order !== order.id) return
  const changes = await changesFor(context, order)
  if (changes !== null) await commit(context, changes)
  const { state } = order
  const error = 'message' in state ? state.message : "its answer can't be decrypted"
  const result = changes === null ? { error } : 'taken'
  tokenReads.set(order.cluster, { ...read, at: context.now(), result })
}
