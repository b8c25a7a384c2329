import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import { dropCopy } from '../copies/drop-copy.ts'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { nameOf } from '../world/name-of.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import { openRequests } from '../world/world.ts'
import { judgeSnapshots } from './judge-snapshots.ts'

/**
 * A snapshot that a server still has must be deleted there, through an approved plan. That deletes its backup
 * too.
 */
const refuseHeld = ({ world }: Context, row: ClusterRow, { snapshot: copy }: KnownCopy): void => {
  const holder = toldSnapshots(world, row).find(
    ({ snapshot }) =>
      snapshot.cluster === row.name && snapshot.name === copy.name && snapshot.sha256 === copy.sha256,
  )
  if (holder !== undefined)
    throw new DroverError(
      'resource.conflict',
      `snapshot ${copy.name} is also on ${nameOf(world, holder.host)}: delete it there, and its copy goes too`,
    )
}

const refuseRestoring = ({ world }: Context, row: ClusterRow, { snapshot: { name } }: KnownCopy): void => {
  const isNamed = openRequests(world, row.name).some(
    (one) => one.kind === 'restore' && one.params.snapshot === name,
  )
  if (isNamed && world.runs.get(row.name)?.endedAt === null)
    throw new DroverError(
      'resource.conflict',
      `a restore of ${row.name} needs snapshot ${name}: delete it afterwards`,
    )
}

const refuseLast = (context: Context, row: ClusterRow, { snapshot: { name } }: KnownCopy): void => {
  const usable = judgeSnapshots(context, row).filter(({ flaw }) => flaw === null || flaw.kind === 'misdated')
  if (usable.length === 1 && usable[0]?.snapshot.name === name)
    throw new DroverError('snapshot.last', `${name} is the last good snapshot of ${row.name}`)
}

/** Deletes a backup at the operator's request, unless it is intact and its cluster still needs it. */
export const deleteCopy = (context: Context, copy: KnownCopy, by: string): Promise<void> =>
  dropCopy(context, copy, {
    why: `${by} deleted it`,
    mayDrop: () => {
      const row = context.world.clusters.get(copy.snapshot.cluster)
      if (row !== undefined && copy.damage === undefined)
        for (const refuse of [refuseHeld, refuseRestoring, refuseLast]) refuse(context, row, copy)
      return true
    },
  })
