import type { SnapshotFact, SnapshotShown } from '@drover/protocol'
import { copyKey } from '../store/copies.ts'
import { listedName } from '../world/find-copy.ts'
import type { World } from '../world/world.ts'

/** Lists the snapshots that hosts have reported and the backups on the coordinator, newest first. */
export const showSnapshots = (world: World): SnapshotShown[] => {
  const held = heldSnapshots(world)
  const seen = new Set(held.map(placeOf))
  const alone = [...world.copies.values()]
    .filter(({ snapshot }) => !seen.has(placeOf(snapshot)))
    .map(({ snapshot, since, damage }): SnapshotShown => ({
      ...snapshot,
      opens: null,
      host: null,
      copied: damage === undefined ? since : null,
      ...(damage === undefined ? {} : { damage }),
    }))
  return [...held, ...alone, ...earlierBackups(world)].toSorted((a, b) => b.at - a.at)
}

const earlierBackups = (world: World): readonly SnapshotShown[] =>
  [...world.earlierCopies.values()].map((copy) => ({
    ...copy.snapshot,
    name: listedName(world, copy),
    opens: null,
    host: null,
    copied: copy.since,
    earlierCluster: true,
  }))

/**
 * Detects a snapshot left on a host by a deleted cluster: it predates the current cluster of that name, whose
 * token can't decrypt it.
 */
const isLeftOver = ({ clusters }: World, { cluster, opens, at }: SnapshotFact): boolean =>
  !opens && at < (clusters.get(cluster)?.createdAt ?? 0)

const placeOf = ({ cluster, name, sha256 }: Pick<SnapshotShown, 'cluster' | 'name' | 'sha256'>): string =>
  `${cluster} ${name} ${sha256}`

const heldSnapshots = (world: World): readonly SnapshotShown[] =>
  [...world.hosts.values()]
    .filter(({ state }) => state !== 'revoked')
    .flatMap(({ name, facts }) =>
      (facts?.value.facts.snapshots ?? []).map((snapshot) => ({
        ...snapshot,
        host: name,
        copied: copiedAt(world, snapshot),
        ...(isLeftOver(world, snapshot) ? { earlierCluster: true as const } : {}),
      })),
    )

const copiedAt = (
  { copies }: World,
  { cluster, name, sha256 }: Pick<SnapshotShown, 'cluster' | 'name' | 'sha256'>,
): number | null => {
  const copy = copies.get(copyKey(cluster, name))
  return copy?.snapshot.sha256 === sha256 && copy.damage === undefined ? copy.since : null
}
