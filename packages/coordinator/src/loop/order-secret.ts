import { randomBytes } from 'node:crypto'
import type { Action } from '@drover/protocol'
import { toText, utf8 } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { copyKeyOf } from '../copies/copy-keys.ts'
import { ticketOf } from '../copies/ticket.ts'
import { boxSecret, readSecret, secretId, type SecretRow } from '../store/secrets.ts'

/** Identifies a secret by name, and the order and action that need it. */
export type SecretWanted = {
  readonly cluster: string
  readonly order: string
  readonly action: Action
  readonly name: string
}

/**
 * Returns a secret that an order carries: its transfer ticket, the key for the backup that it uploads, or a
 * cluster token.
 */
export const orderSecret = async (
  { db, keys }: Pick<Context, 'db' | 'keys'>,
  { cluster, order, action, name }: SecretWanted,
): Promise<Uint8Array> => {
  if (name === 'ticket') return utf8(ticketOf(keys.kek, order))
  if (action.kind === 'snapshot.copy') return utf8(toText(copyKeyOf(keys.kek, action.params.snapshot)))
  return readSecret(db, secretId(cluster, tokenName(name, whichOf(action, name))), keys.kek)
}

/** Returns the name under which a revision of a token is stored. Revision 0 is the initial token. */
export const tokenName = (name: string, which: number): string =>
  which === 0 ? name : `${name}-${String(which)}`

/** Returns the token revision that an action delivers. */
const whichOf = ({ kind, params }: Action, name: string): number => {
  if (kind === 'k3s.rotate') return params.to
  return kind === 'k3s.config' ? (params.held?.[name] ?? 0) : 0
}

/** Generates a random 32-byte secret, encrypted for storage. */
export const newSecret = ({ keys, now }: Pick<Context, 'keys' | 'now'>, id: string): Promise<SecretRow> =>
  boxSecret({ id, value: utf8(toText(randomBytes(32))), kek: keys.kek, now: now() })
