import { randomBytes } from 'node:crypto'
import type { Action } from '@drover/protocol'
import { toBase64Url, utf8 } from '@drover/protocol/node'
import { namedSecretOf, type SecretRevisions } from '@drover/protocol/secrets'
import type { Context } from '../../../fleet/context.ts'
import { deriveBackupKey } from './backup-keys.ts'
import { createTransferTicket } from './transfer-ticket.ts'
import { drillTokensOf } from './drill-tokens.ts'
import { clusterSecretId, hostSecretId, readAvailableSecrets } from '../../../store/cluster-secrets.ts'
import { encryptSecret, hasSecret, readSecret, secretId, type SecretRow } from '../../../store/secrets.ts'
import { repositoryPasswordOf } from './repository-keys.ts'

/** Identifies a secret by name, and the order and action that need it. */
export type OrderSecretRef = {
  readonly cluster: string
  readonly order: string
  readonly action: Action
  readonly name: string
}

/**
 * Returns a secret to send with a step: the ticket that authorizes a backup transfer, the backup's encryption
 * key, a repository's password, a named secret, or a k3s token.
 */
export const resolveOrderSecret = async (
  { db, keys, state }: Pick<Context, 'db' | 'keys' | 'state'>,
  { cluster, order, action, name }: OrderSecretRef,
): Promise<Uint8Array> => {
  const named = namedSecretOf(name)
  if (named !== null)
    return readSecret(db, await namedSecretIdOf({ db, state }, { cluster, action, name: named }), keys.kek)
  if (name === 'ticket') return utf8(createTransferTicket(keys.kek, order))
  const uid = state.clusters.get(cluster)?.uid ?? ''
  if (name === 'backup-token') return utf8(drillTokensOf(state).get(action.key) ?? '')
  if (name === 'repository-password') return utf8(repositoryPasswordOf(keys.kek, uid))
  if (action.kind === 'snapshot.copy')
    return utf8(toBase64Url(deriveBackupKey(keys.kek, action.params.snapshot)))
  return readSecret(db, secretId(cluster, tokenSecretName(name, tokenRevisionOf(action, name))), keys.kek)
}

/** The value is the host's own, the cluster's, or one that its template shares. */
const namedSecretIdOf = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { cluster, action, name }: Omit<OrderSecretRef, 'order'>,
): Promise<string> => {
  const revision = (action.params as { readonly secrets?: SecretRevisions }).secrets?.[name] ?? 0
  const own = hostSecretId({ cluster, name, revision }, action.host)
  if (await hasSecret(db, own)) return own
  const available = await readAvailableSecrets(db, cluster, state.clusters.get(cluster)?.resolved ?? {})
  const stored = available.find((one) => one.name === name && one.revision === revision)
  return clusterSecretId(stored ?? { cluster, name, revision })
}

/** Returns the name under which a revision of a token is stored. Revision 0 is the initial token. */
export const tokenSecretName = (name: string, revision: number): string =>
  revision === 0 ? name : `${name}-${String(revision)}`

/** Returns the token revision that an action delivers. */
const tokenRevisionOf = ({ kind, params }: Action, name: string): number => {
  if (kind === 'k3s.rotate') return params.to
  return kind === 'k3s.config' ? (params.held?.[name] ?? 0) : 0
}

/** Generates a random 32-byte secret, encrypted for storage. */
export const generateSecret = (
  { keys, now }: Pick<Context, 'keys' | 'now'>,
  id: string,
): Promise<SecretRow> =>
  encryptSecret({ id, value: utf8(toBase64Url(randomBytes(32))), kek: keys.kek, now: now() })
