import { DroverError } from '@drover/protocol'
import {
  atRest,
  countObjects,
  fewer,
  type ObjectCounts,
  REGISTRY,
  stays,
} from '../../core/k3s/object-counts.ts'
import type { HostReader } from '../../host/host.ts'

/** The number of objects and resource types that were compared. */
export type Compared = { readonly objects: number; readonly resources: number }

const NOW = 0

/**
 * The etcd revision at which the last object was migrated, or null if etcd no longer has it. k3s serves no
 * requests while it migrates, so that revision holds exactly the migrated objects, whatever controllers did
 * later.
 */
const readMovedAt = async (host: HostReader, keys: readonly string[]): Promise<number | null> => {
  const last = [keys.toSorted().at(-1), keys.at(-1)].filter((key) => key !== undefined)
  const made = await Promise.all(last.map((key) => host.etcd.madeAt(key)))
  const revision = made.includes(null) ? null : Math.max(...made.map((one) => one ?? NOW))
  return revision === null || (await host.etcd.count(REGISTRY, revision)) === null ? null : revision
}

const MOST_ASKED = 20

const askCount = async (host: HostReader, resource: string, revision: number): Promise<number> => {
  for (let asked = 0; asked < MOST_ASKED; asked += 1) {
    const count = await host.etcd.count(`${REGISTRY}${resource}/`, revision)
    if (count !== null) return count
    await host.pause(500)
  }
  throw new DroverError('k3s.objects', `etcd doesn't say how many ${resource} it has`)
}

/**
 * Compares per-resource object counts in SQLite and etcd, and throws k3s.objects if some are missing. Objects
 * with a TTL (events, masterleases) are skipped because they expire. If etcd no longer has the revision of
 * the migration, resources that controllers delete are skipped too.
 */
export const compareObjects = async (host: HostReader, keys: readonly string[]): Promise<Compared> => {
  const moved = keys.filter(stays)
  const revision = await readMovedAt(host, moved)
  const had: ObjectCounts = revision === null ? atRest(countObjects(moved)) : countObjects(moved)
  const has: Record<string, number> = {}
  for (const resource of Object.keys(had)) has[resource] = await askCount(host, resource, revision ?? NOW)
  const lost = fewer(had, has)
  if (lost.length > 0)
    throw new DroverError(
      'k3s.objects',
      `etcd has fewer objects than SQLite had: ${lost.slice(0, 10).join('; ')}`,
      { evidence: lost.join('\n') },
    )
  return {
    objects: Object.values(had).reduce((sum, count) => sum + count, 0),
    resources: Object.keys(had).length,
  }
}
