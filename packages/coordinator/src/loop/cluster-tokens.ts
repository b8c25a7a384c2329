import type { Rotation, Settled } from '@drover/protocol'
import { tokenPrint } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { readSecret, readSecretIds, secretId } from '../store/secrets.ts'
import { tokenName } from './order-secret.ts'

const TOKENS = ['server-token', 'agent-token'] as const

/**
 * Returns the names of the tokens that a cluster needs: the initial ones and the current rotated ones. An
 * adopted cluster's initial tokens are left out, because its first server reports them.
 */
export const tokensFor = ({ adopts, rotated = {} }: Settled): readonly string[] => {
  const later = TOKENS.filter((name) => (rotated[name] ?? 0) > 0)
  return [
    ...(adopts === undefined ? TOKENS : []),
    ...later.map((name) => tokenName(name, rotated[name] ?? 0)),
  ]
}

/**
 * Returns the stored revisions of one of a cluster's tokens, where 0 is the initial one. All are kept,
 * because older snapshots need them.
 */
export const tokensHad = async (
  { db }: Pick<Context, 'db'>,
  cluster: string,
  name: string,
): Promise<readonly number[]> => {
  const first = secretId(cluster, name)
  return (await readSecretIds(db)).flatMap((id) => {
    if (id === first) return [0]
    const which = id.startsWith(`${first}-`) ? Number(id.slice(first.length + 1)) : Number.NaN
    return Number.isInteger(which) ? [which] : []
  })
}

/**
 * Returns the revision for the next rotation. It is never one that the cluster has used, even after a restore
 * went back to an older one.
 */
export const nextRevision = async (
  context: Pick<Context, 'db'>,
  cluster: string,
  { what, settled }: { readonly what: Rotation; readonly settled: Settled },
): Promise<number> => Math.max(settled.rotated?.[what] ?? 0, ...(await tokensHad(context, cluster, what))) + 1

/**
 * Returns the resolved config with the server token that decrypts a snapshot, because restoring to before a
 * rotation also restores the old token. Unchanged if no stored token matches.
 */
export const withTokenOf = async (
  context: Pick<Context, 'db' | 'keys'>,
  cluster: string,
  { settled, print }: { readonly settled: Settled; readonly print: string },
): Promise<Settled> => {
  const all = await tokensHad(context, cluster, 'server-token')
  if (all.length < 2) return settled
  for (const which of all) {
    const id = secretId(cluster, tokenName('server-token', which))
    if (tokenPrint(await readSecret(context.db, id, context.keys.kek)) === print)
      return { ...settled, rotated: { ...settled.rotated, 'server-token': which } }
  }
  return settled
}
