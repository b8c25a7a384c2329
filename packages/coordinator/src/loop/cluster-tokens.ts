import type { Rotation, Settled } from '@drover/protocol'
import { tokenPrint } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { readSecret, readSecretIds, secretId } from '../store/secrets.ts'
import { tokenName } from './order-secret.ts'

const TOKENS = ['server-token', 'agent-token'] as const

/**
 * The tokens that a cluster needs by now: the first ones, unless it was taken over, since then its first
 * server tells them, and those in their place.
 */
export const tokensFor = ({ adopts, rotated = {} }: Settled): readonly string[] => {
  const later = TOKENS.filter((name) => (rotated[name] ?? 0) > 0)
  return [
    ...(adopts === undefined ? TOKENS : []),
    ...later.map((name) => tokenName(name, rotated[name] ?? 0)),
  ]
}

/** Which tokens of a kind a cluster has had, 0 being the first. All are kept: older snapshots need them. */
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

/** The next of its kind: never one that the cluster has had, also where it has gone back to an older one. */
export const nextRevision = async (
  context: Pick<Context, 'db'>,
  cluster: string,
  { what, settled }: { readonly what: Rotation; readonly settled: Settled },
): Promise<number> => Math.max(settled.rotated?.[what] ?? 0, ...(await tokensHad(context, cluster, what))) + 1

/**
 * The settled choices with the server token that opens a snapshot: a cluster that goes back to one from
 * before a rotation goes back to its token too. As they are where no token of the cluster is that one.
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
