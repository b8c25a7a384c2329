import { RequestIdSchema, type Snapshot, snapshotOfRequest } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { CopyWord } from '../core/copies/choose-copies.ts'
import { copyKey } from '../store/copies.ts'
import { readKnownRequests } from '../store/requests.ts'
import { serversThatTold } from '../world/told-snapshots.ts'

const MANUAL = 'manual-'

/**
 * Returns the snapshot names that match a stored operator request. The `manual-` prefix proves nothing,
 * because a host can choose any name.
 */
export const askedAmong = async (
  { db }: Pick<Context, 'db'>,
  cluster: string,
  names: readonly string[],
): Promise<ReadonlySet<string>> => {
  const ids = names
    .filter((name) => name.startsWith(MANUAL))
    .map((name) => RequestIdSchema.safeParse(`req-${name.slice(MANUAL.length)}`))
    .flatMap(({ data }) => (data === undefined ? [] : [data]))
  const known = ids.length === 0 ? [] : await readKnownRequests(db, { cluster, kind: 'snapshot', ids })
  return new Set(known.map(snapshotOfRequest))
}

/**
 * Returns the evidence that a snapshot is real: an operator requested it (`asked`), several servers reported
 * it (`shared`), or only one did (`alone`).
 */
export const wordOf = async (
  context: Pick<Context, 'db' | 'world'>,
  snapshot: Pick<Snapshot, 'cluster' | 'name' | 'incarnation' | 'sha256'>,
): Promise<CopyWord> => {
  const { cluster, name } = snapshot
  const copy = context.world.copies.get(copyKey(cluster, name))
  if (copy !== undefined && copy.snapshot.sha256 === snapshot.sha256 && copy.word !== 'alone')
    return copy.word
  if ((await askedAmong(context, cluster, [name])).size > 0) return 'asked'
  return serversThatTold(context.world, snapshot) > 1 ? 'shared' : 'alone'
}
