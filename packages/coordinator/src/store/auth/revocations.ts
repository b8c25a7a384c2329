import type { Time } from '@drover/protocol'
import { readClusters } from '../clusters.ts'
import type { Db } from '../db.ts'
import { type HostRow, readHostByKey, writeHost } from '../hosts.ts'
import { transact } from '../transact.ts'

/** Reads the ids of all revoked hosts and tokens. */
export const readRevokedIds = async (db: Db): Promise<readonly string[]> => {
  const hosts = await db.selectFrom('host').select('id').where('state', '=', 'revoked').execute()
  const api = await db.selectFrom('api_token').select('id').where('revoked_at', 'is not', null).execute()
  const join = await db.selectFrom('join_token').select('id').where('revoked_at', 'is not', null).execute()
  return [...hosts, ...api, ...join].map(({ id }) => id)
}

/**
 * Revokes again the hosts and tokens that a restored database still considers valid. `gone` returns a host's
 * row in its removed form.
 */
export const reapplyRevocations = (
  db: Db,
  options: { readonly ids: readonly string[]; readonly now: Time; readonly gone: (host: HostRow) => HostRow },
): Promise<void> =>
  transact(db, async (trx) => {
    const ids = new Set(options.ids)
    // Skip hosts that have a role in a cluster. They remain members, with their connections refused, until
    // the next apply leaves them out.
    const placed = new Set((await readClusters(trx)).flatMap(({ resolved }) => Object.keys(resolved.roles)))
    const present = await trx
      .selectFrom('host')
      .select(['id', 'public_key'])
      .where('state', '!=', 'revoked')
      .execute()
    for (const { public_key } of present.filter(({ id }) => ids.has(id) && !placed.has(id))) {
      const host = await readHostByKey(trx, public_key)
      if (host !== null) await writeHost(trx, options.gone(host))
    }
    for (const table of ['api_token', 'join_token'] as const)
      for (const { id } of await trx.selectFrom(table).select('id').where('revoked_at', 'is', null).execute())
        if (ids.has(id))
          await trx.updateTable(table).set({ revoked_at: options.now }).where('id', '=', id).execute()
  })
